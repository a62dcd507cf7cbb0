// The child's side of `MemberProcess`. The child exits when its parent disconnects.

process.on('disconnect', () => process.exit(1))

// A message can fail only if the parent has disconnected, and this process is then about to exit.
const send = (message) => process.send(message, () => {})

/** Passes a value to the parent's `onReport`. */
export const report = (value) => send({ report: value })

/** Responds to each command of the parent with the result of `run(command, args)`. */
export function serveCommands(run) {
  process.on('message', async ({ request, command, args }) => {
    try {
      send({ request, value: await run(command, args) })
    } catch (error) {
      send({ request, error: { message: String(error), code: error.code } })
    }
  })
  send({ isServing: true })
}
