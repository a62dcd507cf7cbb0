/**
 * Adds text below the message in an error's stack. Some test runners print only the message and the
 * frames, so `extendsMessage` adds the text to the message too. A frozen error is left unchanged.
 */
export function annotate(error: unknown, text: string, extendsMessage: boolean): void {
  const { stack, message } = Object(error)
  if (typeof message !== 'string') return
  const longer = `${message}\n${text}`
  if (typeof stack === 'string')
    Reflect.set(
      Object(error),
      'stack',
      stack.replace(message, () => longer),
    )
  if (extendsMessage) Reflect.set(Object(error), 'message', longer)
}
