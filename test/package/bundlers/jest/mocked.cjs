// A test may mock built-in modules for its own code, although the simulator replaces parts of them.
const NAMES = 'child_process dgram dns fs http https tls tty v8 vm worker_threads zlib'.split(' ')

test.each([
  ['automatic', undefined],
  ['empty', () => ({})],
])(
  'a simulation runs beside %s mocks',
  async (_, factory) => {
    jest.resetModules()
    for (const name of NAMES) jest.doMock(`node:${name}`, factory)
    await require('gyre/sim').simulate({ nodes: 2 }, (world) => world.joinAll())
  },
  30_000,
)
