// Stack frames name the project's folder and the lines of Node.js. A simulation must send the same
// bytes on every machine, so its members send references to the frames instead.

/** Replaces the frames of a stack with a reference that looks like one frame, and restores them. */
export interface StackTable {
  pack(stack: string): string
  unpack(stack: string): string
}

let findTable: (() => StackTable | undefined) | undefined

/** `find` returns the table of the current simulation, or undefined outside a simulation. */
export function simulateStacks(find: () => StackTable | undefined): void {
  findTable = find
}

/** Returns the form in which a stack is sent to another member. */
export function packStack(stack: string): string {
  return findTable?.()?.pack(stack) ?? stack
}

export function unpackStack(stack: string): string {
  return findTable?.()?.unpack(stack) ?? stack
}
