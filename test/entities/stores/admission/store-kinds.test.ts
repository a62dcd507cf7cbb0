import t from 'tap'
import {
  type HostOptions,
  areIncompatible,
  kindOfDatabase,
  kindOfLabel,
  precedes,
} from '../../../../lib/entities/stores/admission/store-kinds.js'
import { postgresStore } from '../../../../lib/databases/postgres/store/index.js'
import { redisStore } from '../../../../lib/databases/redis/store/index.js'
import { never } from '../../members.js'

const HOSTS: HostOptions[] = ['postgres', 'redis', 'sqlite', 'a-later-kind', 'memory'].flatMap(
  (label) => [8, 16].map((slots) => ({ id: 'a', kind: kindOfLabel(label), slots })),
)

t.test('the built-in databases are recognised by their descriptions', async (t) => {
  const stores = [postgresStore({ query: never }), redisStore({ evaluate: never })]
  t.same(
    stores.map(({ description }) => kindOfDatabase(description)),
    ['postgres', 'redis'],
  )
  t.same([kindOfDatabase('my Redis'), kindOfDatabase()], ['custom', 'custom'])
})

t.test('only hosts that certainly cannot share rows are incompatible', async (t) => {
  const rows = HOSTS.map((one) => HOSTS.map((other) => +areIncompatible(one, other)).join(''))
  const databases = ['0011110011', '1100110011', '1111000011', '0000000011']
  t.same(rows, [...databases.flatMap((row) => [row, row]), '1111111101', '1111111110'])
})

t.test('hosts are ordered by kind, by slots and by id', async (t) => {
  const all = HOSTS.flatMap((host) => [host, { ...host, id: 'b' }])
  t.ok(all.every((one, i) => all.every((other, j) => precedes(one, other) === i < j)))
})
