// A program is plain data, with one value for each ingredient. Each value is drawn by the program's
// number and the ingredient's name, so a new ingredient leaves the other choices unchanged.
import { draw, pick } from './draw.js'
import { range } from './helpers.js'

/** Returns choices in which the usual value has a probability of 80 %. */
const rarely = (usual, ...others) => [...Array(4 * others.length).fill(usual), ...others]

const NETWORK_FAULTS = ['lostResponses', 'outage', 'outages', 'packetLoss']
const MEMBER_EVENTS = ['join', 'leave', 'kill', 'partition']

/** The first value of an ingredient is the simplest, and a repeated value is more likely. */
const COMMON = {
  load: ['sparse', 'steady', 'steady', 'burst', 'overload'],
  event: [
    ...Array(8).fill('none'),
    ...NETWORK_FAULTS,
    ...MEMBER_EVENTS.flatMap((event) => [event, event, event]),
  ],
  nodes: [1, 2, 3],
  keys: [100, 100, 4, 1_500],
  slots: [8, 32],
  balance: rarely(undefined, true),
  mode: rarely(undefined, 'majority'),
}

/** How production clusters are configured. */
const DEPLOYMENT = {
  isEncrypted: [undefined, true, true],
  isOnLan: [undefined, true, true],
  zones: [undefined, undefined, 2, 3],
}

/** The features of plain rings that the first programs do not use. */
const RING_FEATURES = {
  replicas: [undefined, 3],
  usesHttp: [undefined, true],
  /** The duration of each call to the lease store. A ring with this ingredient is in `lease` mode. */
  leaseMs: rarely(undefined, 400),
}

/** These ingredients matter only with `usesHttp`. */
const HTTP_FEATURES = {
  isChunked: [undefined, true],
  /** A firewall rejects new connections to the last host, so forwarded requests need tunnels. */
  hasFirewall: [undefined, true],
}

/** What a busy service does during a handoff, and how it encrypts forwarded HTTP. */
const HANDOFF_FEATURES = {
  /** The duration of every tenth request, for which the default timeouts still suffice. */
  slowWorkMs: [undefined, 1_900],
  /** A handler fails if its signal has been aborted. */
  usesSignals: [undefined, true],
  /** A handler ends by reading the cache. This ingredient matters only with `usesCache`. */
  readsCache: [undefined, true],
  /** This ingredient matters only with `usesHttp` and `isEncrypted`. */
  tls: [undefined, 'keys'],
}

/** The options that protect slow handlers and contain crash loops. */
const RESILIENCE = {
  /** Entity types reject this option, so it applies only to plain rings. */
  slowestMs: [undefined, 2_000],
  crashProbation: [undefined, true],
}

const DURABLE_WORK = {
  usesCallIds: [undefined, true],
  usesSchedule: rarely(undefined, true),
}

const QUEUES = {
  /** Whether every third request adds a job to a queue instead of calling an entity. */
  usesQueue: [undefined, true],
}

/** Work that lasts much longer than the other requests of its ring, and what makes a handoff beside it hard. */
const MIXED_WORK = {
  /** The duration of the requests on a second route, which ignore `own.moving`. */
  longWorkMs: [undefined, 30_000, 45_000],
  /** Whether such requests keep most slots busy, as long polls do, or are rare jobs. */
  isPolling: [undefined, true],
  /** The duration of a `release` hook. This ingredient matters only with `usesCarry`. */
  hookMs: [undefined, 300, 500],
  /** Replaces `slots` for the ring that has the routes. */
  slotsPerHost: rarely(undefined, 256),
  /** Whether the first host sends more requests at once than a connection carries. */
  hasCrowd: rarely(undefined, true),
}

/** The first program that draws each group of ingredients. The programs with lower numbers keep their meaning. */
const FIRST_NUMBERS = [
  [201, DEPLOYMENT],
  [201, RING_FEATURES],
  [301, HTTP_FEATURES],
  [401, HANDOFF_FEATURES],
  [501, RESILIENCE],
  [601, DURABLE_WORK],
  [601, MIXED_WORK],
  [701, QUEUES],
]

export const INGREDIENTS = {
  entities: {
    ...COMMON,
    ...DEPLOYMENT,
    ...DURABLE_WORK,
    ...QUEUES,
    crashProbation: RESILIENCE.crashProbation,
    // The store "full" is a memory store that is filled before the load begins.
    store: ['database', 'slow', 'slow', 'custom', 'wrapped', 'memory', 'full', 'full', 'full'],
    isShared: rarely(true, false),
    hasWebMember: rarely(false, true),
    largeState: rarely(undefined, 'records', 'numericKeys'),
    growBytes: [200, 2_000],
    waitMs: [5, 200],
    alarmAt: ['random', 'round'],
    maxTurns: rarely(undefined, 2, 50),
    maxWaitMs: rarely(undefined, 1_000),
    timeoutMs: rarely(undefined, 5_000),
    idleMs: rarely(undefined, 1_000),
    maxActive: rarely(undefined, 50),
    maxAlarms: rarely(undefined, 20),
    maxTasks: rarely(undefined, 4),
    taskLimit: rarely(undefined, { running: 2 }, { rate: 5 }),
    hasTaskGroups: rarely(false, true),
    runOn: rarely(undefined, 'any'),
    retries: rarely(undefined, 2),
    taskTimeoutMs: rarely(undefined, 1_000),
  },
  ring: {
    ...COMMON,
    ...DEPLOYMENT,
    ...RING_FEATURES,
    ...HTTP_FEATURES,
    ...HANDOFF_FEATURES,
    ...RESILIENCE,
    ...MIXED_WORK,
    workMs: [0, 5, 200],
    bytes: [10, 2_000],
    failureRate: [0, 0, 0.1],
    usesEach: [false, true],
    usesEachKey: [false, true],
    usesCarry: [false, true],
    usesBroadcasts: [false, true],
    usesState: [false, true],
    usesOrder: [false, true],
    usesCache: [false, true],
  },
}

/** What an entity's methods can do. entity-service.js implements each step. */
export const STEPS = 'grow throw nested destroy send alarm task log effect wait broadcast'.split(
  ' ',
)
/** A full store treats these steps specially, and uniform draws would rarely combine them. */
const FULL_STORE_STEPS = ['grow', 'nested', 'nested', 'destroy']

/**
 * The methods of an entity, and the steps that each must not take. Only alarms start themselves
 * again, and nested calls go to another type, so every program ends.
 */
const BARRED_STEPS = {
  first: [],
  second: [],
  nested: ['nested', 'send', 'task', 'alarm'],
  message: ['send'],
  alarm: ['task'],
  callback: ['task', 'alarm'],
}

function generateMethods(number, store) {
  // A program uses only some of the steps, so that no step hides the others.
  const steps = ['write', ...STEPS.filter((step) => draw(`${number} ${step}`) < 0.5)]
  const choices = ['read', ...steps, ...steps]
  const favoured = store === 'full' ? FULL_STORE_STEPS : choices
  const methods = {}
  for (const [name, barred] of Object.entries(BARRED_STEPS)) {
    methods[name] = range(pick(`${number} ${name} length`, [1, 2, 3, 4]))
      .map((at) => `${number} ${name} ${at}`)
      .map((place) => pick(place, pick(`${place} choices`, [choices, favoured])))
      .filter((step) => !barred.includes(step))
  }
  // Tasks and messages would otherwise start each other for ever.
  if (methods.message.includes('task')) {
    methods.callback = methods.callback.filter((step) => step !== 'send')
  }
  return methods
}

export function generate(number) {
  const program = { family: pick(`${number} family`, rarely('entities', 'ring')) }
  for (const [name, values] of Object.entries(INGREDIENTS[program.family])) {
    if (FIRST_NUMBERS.some(([first, group]) => number < first && name in group)) continue
    program[name] = pick(`${number} ${name} value`, values)
  }
  if (program.family === 'entities') program.methods = generateMethods(number, program.store)
  return program
}

function compose(family, choices) {
  const simplest = Object.entries(INGREDIENTS[family]).map(([name, [value]]) => [name, value])
  return { family, ...Object.fromEntries(simplest), load: 'steady', ...choices }
}

function composeWriter(second, choices) {
  const methods = Object.fromEntries(Object.keys(BARRED_STEPS).map((name) => [name, ['write']]))
  return compose('entities', { ...choices, methods: { ...methods, second } })
}

const DEPLOYED = { isEncrypted: true, isOnLan: true, nodes: 3 }

/** Combines each fault and limit with the work that it endangers, which a few dozen draws would rarely do. */
export const COMPOSED = Object.fromEntries([
  ...[...NETWORK_FAULTS, 'partition'].map((event) => [
    `order-${event}`,
    compose('ring', { event, nodes: 3, usesState: true, usesOrder: true }),
  ]),
  ...NETWORK_FAULTS.map((event, at) => [
    `writes-${event}`,
    composeWriter(['nested', 'send'], {
      event,
      store: at < 2 ? 'database' : 'memory',
      largeState: at % 2 === 0 ? 'records' : 'numericKeys',
    }),
  ]),
  ['yield-ring', compose('ring', { event: 'lossyMember', load: 'lasting', nodes: 3 })],
  ['yield-writes', composeWriter(['send'], { event: 'lossyMember', load: 'lasting', nodes: 3 })],
  ['yield-mtu', compose('ring', { event: 'wrongMtu', load: 'lasting', nodes: 3, bytes: 2_000 })],
  [
    'deployed-mtu',
    compose('ring', { ...DEPLOYED, event: 'wrongMtu', load: 'lasting', bytes: 2_000 }),
  ],
  [
    'deployed-http',
    compose('ring', {
      ...DEPLOYED,
      event: 'leave',
      load: 'sparse',
      usesHttp: true,
      workMs: 200,
      zones: 3,
    }),
  ],
  [
    'deployed-tunnels',
    compose('ring', {
      ...DEPLOYED,
      load: 'sparse',
      usesHttp: true,
      isChunked: true,
      hasFirewall: true,
      bytes: 2_000,
    }),
  ],
  [
    'deployed-busy',
    compose('ring', {
      ...DEPLOYED,
      event: 'leave',
      slowWorkMs: 1_900,
      usesSignals: true,
      usesEach: true,
      usesCarry: true,
      usesCache: true,
      readsCache: true,
    }),
  ],
  [
    'deployed-slow',
    compose('ring', {
      ...DEPLOYED,
      event: 'leave',
      slowWorkMs: 1_900,
      slowestMs: 2_000,
      crashProbation: true,
      usesSignals: true,
      usesCarry: true,
    }),
  ],
  [
    'deployed-tls',
    compose('ring', { ...DEPLOYED, event: 'leave', load: 'sparse', usesHttp: true, tls: 'keys' }),
  ],
  [
    'deployed-leases',
    compose('ring', { ...DEPLOYED, event: 'kill', leaseMs: 400, zones: 2, replicas: 3 }),
  ],
  [
    'deployed-memory',
    composeWriter(['send'], {
      ...DEPLOYED,
      event: 'kill',
      store: 'memory',
      zones: 3,
      crashProbation: true,
    }),
  ],
  [
    'mixed-join',
    compose('ring', {
      event: 'join',
      load: 'lasting',
      longWorkMs: 45_000,
      usesCarry: true,
      hookMs: 500,
      hasCrowd: true,
    }),
  ],
  [
    'mixed-leave',
    compose('ring', {
      event: 'leave',
      load: 'sparse',
      longWorkMs: 30_000,
      isPolling: true,
      usesCarry: true,
      hookMs: 300,
      slotsPerHost: 256,
    }),
  ],
  ['deployed-writes', composeWriter(['nested'], { ...DEPLOYED, event: 'join', zones: 2 })],
  [
    'durable-work',
    composeWriter(['nested'], {
      event: 'kill',
      load: 'sparse',
      usesCallIds: true,
      usesSchedule: true,
    }),
  ],
  ['queued-work', composeWriter(['write'], { event: 'kill', load: 'sparse', usesQueue: true })],
  ['withdrawal', compose('ring', { event: 'lostLeaseStore', load: 'lasting', mode: 'lease' })],
  [
    'withdrawal-carry',
    compose('ring', { event: 'lostLeaseStore', load: 'sparse', mode: 'lease', usesCarry: true }),
  ],
  [
    'takeover',
    composeWriter(['task'], { event: 'kill', load: 'sparse', waitMs: 200, maxTasks: 4 }),
  ],
  ...INGREDIENTS.entities.taskLimit
    .filter(Boolean)
    .map((taskLimit) => [
      `limit-${Object.keys(taskLimit)}`,
      composeWriter(['task'], { taskLimit, nodes: 3 }),
    ]),
])

/** Returns the programs that are slightly simpler, each with a name for what has been removed. */
export function* simplify(program) {
  for (const [name, [simplest]] of Object.entries(INGREDIENTS[program.family] ?? {})) {
    if (program[name] !== simplest) yield [name, { ...program, [name]: simplest }]
  }
  for (const [name, steps] of Object.entries(program.methods ?? {})) {
    const withSteps = (fewer) => ({ ...program, methods: { ...program.methods, [name]: fewer } })
    if (steps.length > 1) yield [`${name} steps`, withSteps([])]
    for (const [at, step] of steps.entries()) {
      yield [`${name} ${step}`, withSteps(steps.toSpliced(at, 1))]
    }
  }
}
