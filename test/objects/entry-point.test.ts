import { execFileSync } from 'node:child_process'
import t from 'tap'

/** The package is bundled, so the entities are recognised by their base class. */
function loadsEntities(entryPoint: string): boolean {
  const program = `import { registerHooks } from 'node:module'
    function load(url, context, next) {
      const loaded = next(url, context)
      if (/\\bEntity(Host)?\\b = class|class Entity(Host)?\\b/.test(loaded.source)) console.log(url)
      return loaded
    }
    registerHooks({ load })
    await import('${entryPoint}')`
  return execFileSync(process.execPath, ['--input-type=module', '--eval', program]).length > 0
}

t.test('plain live objects load no entity code', async (t) => {
  t.notOk(loadsEntities('gyre/objects'))
  t.ok(loadsEntities('gyre/stored-objects'))
})
