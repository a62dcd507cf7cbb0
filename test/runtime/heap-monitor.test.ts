import t from 'tap'
import { MemoryAccount, textBytes } from '../../lib/base/load/memory-account.js'
import { HeapMonitor, type HeapReading, heapCapacity } from '../../lib/runtime/heap-monitor.js'

const MIB = 2 ** 20
const READING: HeapReading = {
  limit: 1_000 * MIB,
  workerLimit: undefined,
  flags: '',
  container: 0,
  machine: 8_000 * MIB,
  outside: 60 * MIB,
  used: 0,
}

t.test('the capacity excludes the young generation, and fits into the container', async (t) => {
  const cases: [Partial<HeapReading>, number][] = [
    [{}, 940],
    [{ flags: '--max-old-space-size=128' }, 128],
    [{ flags: '--max-old-space-size=128 --expose-gc --max_old_space_size 256' }, 256],
    [{ flags: '--max-semi-space-size=100' }, 700],
    [{ flags: '--max-old-space-size-percentage=2.5' }, 200],
    [{ flags: '--max_old_space_size_percentage 5 --max-old-space-size=900' }, 400],
    [{ flags: '--max-old-space-size-percentage=50', container: 512 * MIB }, 256],
    [{ flags: '--max-old-space-size-percentage=5', container: 2 ** 64 }, 400],
    [{ workerLimit: 64 * MIB }, 64],
    [{ flags: '--max-old-space-size=4096' }, 1_000],
    [{ container: 512 * MIB }, 452],
    [{ container: 2 ** 64 }, 940],
  ]
  for (const [reading, mebibytes] of cases)
    t.equal(heapCapacity({ ...READING, ...reading }) / MIB, mebibytes, JSON.stringify(reading))
})

t.test("the limit allows for the application's lasting data, but not for a burst", async (t) => {
  let [now, used] = [0, 10 * MIB]
  const read = () => ({ ...READING, flags: '--max-old-space-size=100', used })
  const tolerated: number[] = []
  const monitor = new HeapMonitor(
    () => now,
    read,
    () => void tolerated.push(now),
  )
  const account = new MemoryAccount(monitor).open().open()
  const limitAt = (ms: number, mebibytes: number): number => {
    ;[now, used] = [ms, mebibytes * MIB]
    monitor.measure(account)
    return account.limitBytes / MIB
  }
  t.equal(account.limitBytes / MIB, 75)
  account.chargeStored(40 * MIB)
  t.equal(limitAt(6_000, 50), 75, 'charged data is not counted twice')
  t.equal(limitAt(7_000, 80), 75)
  t.equal(limitAt(12_000, 80), 45)
  t.ok(account.isShort)
  t.equal(limitAt(12_100, 45), 80, 'freed memory counts immediately')
  t.equal(limitAt(20_000, 30), 85, 'an overestimate does not raise the limit')
  t.same(tolerated, [7_000], 'V8 is told once to tolerate a heap that the store has filled')
})

t.test('a runtime without heap statistics has practically no limit', async (t) => {
  const read = (): never => {
    throw new Error('not implemented')
  }
  const account = new MemoryAccount(new HeapMonitor(() => 0, read)).open()
  t.ok(account.limitBytes > 2 ** 39)
})

t.test('the lowest option replaces the limit while its member is open', async (t) => {
  const account = new MemoryAccount()
  account.measured(100 * MIB, 5 * MIB)
  const restores = [Infinity, 200 * MIB].map((bytes) => account.override(bytes))
  t.equal(account.limitBytes, 200 * MIB)
  t.equal(account.maxServingBytes, 40 * MIB, 'the budgets still fit into the heap')
  restores[1]()
  t.equal(account.limitBytes, Infinity)
  restores[0]()
  t.equal(account.limitBytes, 80 * MIB)
})

t.test('caches give way before the output, and both give way to stored data', async (t) => {
  const account = new MemoryAccount()
  const holder = (charge: 'chargeCache' | 'chargeOutput') => {
    const grow = (bytes: number): void => {
      one.bytes += bytes
      account[charge](bytes)
    }
    const one = { bytes: 0, shrink: () => grow(-MIB) }
    grow(1_000 * MIB)
    return one
  }
  account.caches.add(holder('chargeCache'))
  account.outputs.add(holder('chargeOutput'))
  const sizesWith = (mebibytes: number): number[] => {
    account.chargeStored(mebibytes * MIB - account.storedBytes)
    account.reclaim()
    return [account.cacheBytes / MIB, account.outputBytes / MIB]
  }
  t.same(sizesWith(0), [1_000, 256])
  account.override(100 * MIB)
  t.same([0, 60, 80, 105].map(sizesWith), [
    [50, 30],
    [10, 30],
    [0, 20],
    [0, 1],
  ])
})

t.test('one wide character doubles the size of a text', async (t) => {
  t.same(['café', 'café€'].map(textBytes), [4, 10])
})

t.test('a short account requests a new measurement, and announces each limit', async (t) => {
  let [now, requests, announcements] = [0, 0, 0]
  const monitor = new HeapMonitor(
    () => now,
    () => ({ ...READING, flags: '--max-old-space-size=100' }),
  )
  const account = new MemoryAccount(monitor).open()
  const { allocUnsafeSlow } = Buffer
  t.teardown(() => void (Buffer.allocUnsafeSlow = allocUnsafeSlow))
  Buffer.allocUnsafeSlow = () => {
    requests++
    throw new RangeError('out of memory')
  }
  const requestsAt = (ms: number): number => {
    now = ms
    account.tick()
    return requests
  }
  t.equal(requestsAt(40_000), 0, 'an account with room needs no collection')
  account.chargeStored(84 * MIB)
  t.same([40_000, 50_000, 70_000].map(requestsAt), [1, 1, 2], 'at most one request in 30 s')
  account.listeners.add(() => announcements++)
  monitor.measure(account)
  t.equal(announcements, 1)
})

t.test('a full heap in a worker thread changes the flag of V8, even if that fails', async (t) => {
  const { getBuiltinModule, constrainedMemory } = process
  t.teardown(() => void Object.assign(process, { getBuiltinModule, constrainedMemory }))
  const flags: string[] = []
  const modules: Record<string, object> = {
    'node:worker_threads': { resourceLimits: { maxOldGenerationSizeMb: 100 } },
    'node:os': { totalmem: () => 8_000 * MIB },
    'node:v8': {
      getHeapStatistics: () => ({
        heap_size_limit: 200 * MIB,
        used_heap_size: 80 * MIB,
        total_physical_size: 0,
      }),
      getHeapSpaceStatistics: () => [],
      setFlagsFromString: (flag: string) => {
        flags.push(flag)
        throw new Error('not implemented')
      },
    },
  }
  Object.assign(process, {
    getBuiltinModule: (name: string) => modules[name],
    constrainedMemory: () => undefined,
  })
  const account = new MemoryAccount()
  account.chargeStored(75 * MIB)
  new HeapMonitor(() => 0).measure(account)
  Object.assign(process, { getBuiltinModule, constrainedMemory })
  t.equal(account.limitBytes / MIB, 80)
  t.same(flags, ['--no-detect-ineffective-gcs-near-heap-limit'])
})
