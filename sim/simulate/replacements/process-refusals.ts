import { refuse } from '../context/call-site.js'
import { divert, divertEntries } from '../context/replaced-properties.js'

const ID_FUNCTIONS = ['setuid', 'seteuid', 'setgid', 'setegid', 'setgroups', 'initgroups']

/** Refuses the functions that would change the real process, which runs the test and all nodes. */
export function refuseProcessChanges(): void {
  divert(process, 'execve', ({ context }) =>
    refuse(context, 'replace its process', 'pass the other program to node.exec'),
  )
  for (const name of ID_FUNCTIONS) {
    divert(process, name, ({ context }) =>
      refuse(context, 'change its user or group', 'disable that call through env'),
    )
  }
  for (const verb of ['set', 'add']) {
    divert(process, `${verb}UncaughtExceptionCaptureCallback`, ({ context, args, real }) => {
      // An entry file has its own functions, and the test function owns the real process.
      if (context.entry || !context.onEnd || args[0] === null) return real(...args)
      return refuse(context, 'capture uncaught exceptions', 'run that code with node.exec')
    })
  }
  divertEntries(process, 'umask', ({ context, args: [mask], real }) => {
    const current = real()
    if ((typeof mask === 'string' ? parseInt(mask, 8) : (mask ?? current)) === current)
      return current
    return refuse(context, 'change the umask', 'set the same umask before the simulation')
  })
}
