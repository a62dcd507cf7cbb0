import t from 'tap'
import { ALL_PLANTS } from '../../plants/index.js'
import { replace } from '../../plants/plant.js'

class Lock {
  private turns = 0

  open(): boolean {
    return this.fits(1)
  }

  private fits(key: number): boolean {
    return ++this.turns === key
  }
}

/** The compiler checks this function, which is never called. */
function replaceWrongly(): void {
  // @ts-expect-error -- The method has another name.
  replace(Lock, 'matches', () => () => true)
  // @ts-expect-error -- The member is not a method.
  replace(Lock, 'turns', () => () => true)
  // @ts-expect-error -- The parameter has another type.
  replace(Lock, 'fits', () => (key: string) => key === '')
  // @ts-expect-error -- The result has another type.
  replace(Lock, 'fits', () => () => 'yes')
  replace(Lock, 'fits', (fits) => {
    return function () {
      // @ts-expect-error -- The field has another name.
      this['count'] = 0
      // @ts-expect-error -- The original needs an argument.
      return fits.call(this)
    }
  })
}
void replaceWrongly

t.test('a private method is replaced until the bug is removed', async (t) => {
  const restore = replace(Lock, 'fits', () => () => false)
  t.notOk(new Lock().open())
  restore()
  t.ok(new Lock().open())
})

t.test('every bug has its own name, and can be injected', async (t) => {
  t.equal(new Set(ALL_PLANTS.map(({ name }) => name)).size, ALL_PLANTS.length)
  for (const { name, plant } of ALL_PLANTS) t.doesNotThrow(() => plant()(), name)
})
