import t from 'tap'
import { Settings } from '../../examples/new-service/src/settings.js'

const VARIABLE = 'SAMPLE_VALUE'
t.teardown(() => delete process.env[VARIABLE])

function read(method, value, ...args) {
  if (value === undefined) delete process.env[VARIABLE]
  else process.env[VARIABLE] = value
  return new Settings({})[method](VARIABLE, ...args)
}

t.test('a switch accepts the usual spellings, and nothing else', async (t) => {
  for (const on of ['true', 'True', 'TRUE', '1', 'yes', 'On', ' true\r'])
    t.equal(read('isOn', on), true, on)
  for (const off of [undefined, '', 'false', 'False', '0', 'NO', 'off\n'])
    t.equal(read('isOn', off), false, off)
  for (const other of ['ture', '2', 'true # always', 'constructor'])
    t.throws(() => read('isOn', other), { message: /^SAMPLE_VALUE: expected true, false, / })
})

t.test('a number must lie in its range, and have no unit', async (t) => {
  for (const text of ['5000', ' 5000\r', '5000.0', '5e3', '+5000'])
    t.equal(read('number', text, 0, 9_000), 5_000, text)
  t.equal(read('number', undefined, 0, 9_000), undefined)
  t.equal(read('number', '', 0, 9_000), 0)
  for (const text of ['5s', '5,000', '5_000', '-1', '9001', 'Infinity']) {
    const message = `SAMPLE_VALUE: expected a number from 0 to 9000, got "${text}"`
    t.throws(() => read('number', text, 0, 9_000), { message })
  }
})

t.test(
  'a list is separated by commas or line breaks, and its items may contain spaces',
  async (t) => {
    for (const text of ['a:1,b:2', 'a:1, b:2', ' a:1 ,b:2,\r\n', 'a:1\r\nb:2\r\n'])
      t.same(read('list', text), ['a:1', 'b:2'], text)
    t.same(read('list', 'file:/my seeds'), ['file:/my seeds'])
    t.same(read('list', undefined), [])
  },
)

t.test('a value in quotes is rejected without being printed', async (t) => {
  const message = /^SAMPLE_VALUE: the value is in quotes; remove them$/
  for (const method of ['text', 'list', 'number', 'isOn']) {
    for (const text of ['"1"', " '1'", '“1”']) t.throws(() => read(method, text), { message })
  }
  t.throws(() => read('list', 'a:1, "b:2"'), { message })
  t.equal(read('text', "postgres://db?password=it's'"), "postgres://db?password=it's'")
})

t.test('a name keeps its quotes, with a warning', async (t) => {
  const warnings = t.capture(console, 'warn')
  t.equal(read('name', '"shop" '), '"shop"')
  t.equal(read('name', 'shop'), 'shop')
  t.same(warnings.args(), [['SAMPLE_VALUE: the quotes are part of the name "shop"']])
})

t.test('a flag overrides its variable, and its error names the flag', async (t) => {
  process.env[VARIABLE] = 'invalid'
  t.equal(new Settings({ 'sample-value': true }).isOn(VARIABLE), true)
  t.equal(new Settings({ 'sample-value': '' }).text(VARIABLE), '')
  t.throws(() => new Settings({ 'sample-value': 'x' }).number(VARIABLE, 0, 1), {
    message: /^--sample-value: /,
  })
})
