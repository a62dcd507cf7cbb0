import t from 'tap'
import { userFrames } from '../../../../sim/simulate/context/call-site.js'

t.test("an error blames the calling package rather than gyre's built files", async (t) => {
  const frames = [
    '    at captureFrames (/shop/node_modules/gyre/dist/chunks/sim.js:1:1)',
    '    at Socket.connect (node:net:2:1)',
    '    at connect (/shop/node_modules/pg/lib/client.js:3:1)',
  ]
  const own = '    at main (/shop/dist/main.js:4:1)'
  t.same(userFrames({} as never, frames), [frames[2]])
  t.same(userFrames({} as never, [...frames, own]), [own], "the user's own file takes precedence")
})

t.test("the user's frames are found even if a bundler has moved gyre's files", async (t) => {
  const own = '    at main (/shop/main.js:4:1)'
  const frames = ['    at captureFrames (/shop/node_modules/vendor/all.js:1:1)', own]
  t.same(userFrames({} as never, frames), [own])
})
