/** Returns a function that computes the output for each distinct input only once. */
export function memoize<Input, Output extends object>(
  compute: (input: Input) => Output,
): (input: Input) => Output {
  const outputs = new Map<Input, Output>()
  return (input) => outputs.getOrInsertComputed(input, compute)
}
