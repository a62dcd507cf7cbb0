import { checkOption, resolveOptions } from '../../../../lib/base/option-validation.js'
import {
  memberProtocolOptions,
  PROFILES,
  type ProfileName,
  protocolOptions,
} from '../../../../lib/membership/core/options/protocol-options.js'
import t from 'tap'

t.test('each profile is complete and valid, and invalid overrides are rejected', async (t) => {
  for (const name of Object.keys(PROFILES) as ProfileName[]) {
    t.same(protocolOptions(name), PROFILES[name])
  }
  t.equal(protocolOptions('lan', { periodMs: 1_000, relays: undefined }).periodMs, 1_000)
  t.equal(protocolOptions().relays, 3)
  const wrong: [object, RegExp][] = [
    [{ periodMs: 250 }, /probeTimeoutMs \+ relayBudgetMs < periodMs, got 150 \+ 100 >= 250/],
    [{ periodMs: 5 }, /periodMs: expected a number from 10 to 60000, got 5/],
    [{ periodMs: NaN }, /got NaN/],
    [{ periodMs: '500' }, /got "500"/],
    [{ relays: 1.5 }, /relays: expected an integer from 0 to 16, got 1.5/],
    [{ mtuBytes: 100 }, /mtuBytes/],
    [{ relays: null }, /relays: expected an integer from 0 to 16, got null/],
    [{ forward: 1 }, /forward: expected true or false, got 1/],
    [{ rumourBudget: 'log' }, /rumourBudget: expected "ln" or "swim" or "memberlist", got "log"/],
    [{ periodMS: 500 }, /unknown protocol option "periodMS"/],
  ]
  for (const [overrides, message] of wrong) {
    t.throws(() => protocolOptions('lan', overrides), { code: 'BAD_OPTION', message })
  }
  t.throws(() => protocolOptions('moon' as ProfileName), { code: 'BAD_OPTION', message: /"moon"/ })
})

t.test('a member rejects an option that exists only for the simulator', async (t) => {
  const overrides = { periodMs: 1_000, buddy: false }
  t.match(protocolOptions('lan', overrides), overrides)
  t.throws(() => memberProtocolOptions('lan', overrides), {
    code: 'BAD_OPTION',
    message: /the option "buddy" exists only for the simulator's scenarios; delete it/,
  })
  t.equal(memberProtocolOptions('lan', { periodMs: 1_000 }).periodMs, 1_000)
})

t.test('option values are validated, and missing options get their defaults', async (t) => {
  const rows = {
    size: { range: [1, 8], whole: true, default: 4 },
    order: { choices: ['up', 'down'], default: 'up' },
  } as const
  t.same(resolveOptions(rows, {} as { size?: number; order?: string }), { size: 4, order: 'up' })
  const wrong: [object, RegExp][] = [
    [{ size: 0 }, /^size: expected an integer from 1 to 8, got 0$/],
    [{ size: 1.5 }, /got 1.5/],
    [{ size: NaN }, /got NaN/],
    [{ size: '3' }, /got "3"/],
    [{ size: null }, /^size: expected an integer from 1 to 8, got null$/],
    [{ size: undefined, order: 'left' }, /^order: expected "up" or "down", got "left"$/],
  ]
  for (const [options, message] of wrong) {
    t.throws(() => resolveOptions(rows, options as { size: number; order: string }), {
      code: 'BAD_OPTION',
      message,
    })
  }
  const of = { size: 9 } as { size?: number; order?: string }
  t.throws(() => resolveOptions(rows, of, 'the ring x'), { message: /^the ring x: size: expected/ })
  checkOption('part', { range: [0, 1], whole: false }, 0.5)
})
