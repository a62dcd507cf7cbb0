import { fileOfSourceUrl } from '../../exec/source-files.js'
import type { AnyFunction } from '../context/global-replacements.js'
import { currentContext, type EntryContext } from '../context/process-context.js'
import { redefine } from '../context/replaced-properties.js'

/**
 * Packages such as `bindings` set `Error.prepareStackTrace` to find the file of their caller. V8 has
 * no file name for evaluated code, so the names are added to the call sites that they receive.
 */
export function nameCallSites(): void {
  let prepare: unknown = Error.prepareStackTrace
  // A package restores the previous function afterwards, which must not be wrapped again.
  const known = new WeakSet<object>([Object(prepare)])
  redefine(Error, 'prepareStackTrace', {
    get: () => prepare,
    set(given: AnyFunction | undefined) {
      const entry = currentContext()?.entry
      const isNew = entry !== undefined && typeof given === 'function' && !known.has(given)
      prepare = isNew ? withNames(given, entry) : given
      known.add(Object(prepare))
    },
  })
}

function withNames(prepare: AnyFunction, entry: EntryContext): AnyFunction {
  return new Proxy(prepare, {
    apply(_, self, args) {
      for (const site of args[1] ?? []) addName(site, currentContext()?.entry ?? entry)
      return prepare.apply(self, args)
    },
  })
}

function addName(site: NodeJS.CallSite, entry: EntryContext): void {
  if (Object.hasOwn(site, 'getFileName') || site.getFileName?.()) return
  const url = site.getScriptNameOrSourceURL?.()
  if (!url) return
  const position = `${url}:${site.getLineNumber()}:${site.getColumnNumber()}`
  const parts = (): string[] => entry.locate(position).split(/:(\d+):(\d+)$/)
  Object.defineProperties(site, {
    isEval: { value: () => false },
    getFileName: { value: () => fileOfSourceUrl(parts()[0]) },
    getLineNumber: { value: () => Number(parts()[1]) },
    getColumnNumber: { value: () => Number(parts()[2]) },
  })
}
