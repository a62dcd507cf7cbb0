import { SocketOutput } from '../../../lib/entities/sockets/socket-output.js'
import { SocketRegistry } from '../../../lib/entities/sockets/socket-registry.js'
import { OutputFeed } from '../../../lib/entities/tasks/output/output-feed.js'
import { Watcher } from '../../../lib/entities/watchers/watcher.js'
import { type Plant, replace } from './plant.js'

const finds = ['entities-watchers']

/** One bug for each rule of watchers and of a task's output that the watcher sweep checks. */
export const WATCHER_PLANTS: readonly Plant[] = [
  {
    name: 'broadcasts-after-rollback',
    says: 'the broadcasts of a turn that has failed are sent',
    finds,
    plant: () => {
      return replace(SocketOutput, 'discard', () => {
        return function () {
          this.resolve('')
        }
      })
    },
  },
  {
    name: 'ignores-second-owner',
    says: 'watchers stay connected although another owner has committed',
    finds,
    plant: () => replace(SocketRegistry, 'committed', () => () => {}),
  },
  {
    name: 'reconnects-silently',
    says: 'a watcher does not mark its reconnections',
    finds,
    plant: () => {
      return replace(Watcher, 'accept', (accept) => {
        return function () {
          this['hasConnected'] = false
          return accept.call(this)
        }
      })
    },
  },
  {
    name: 'strands-watchers',
    says: 'a watcher does not follow its entity to the next owner',
    finds,
    plant: () => replace(Watcher, 'closed', () => () => {}),
  },
  {
    name: 'replays-before-fetching',
    says: "a new owner replays a task's output before it has fetched the output",
    finds,
    plant: () => {
      return replace(OutputFeed, 'replay', () => {
        return function (replay) {
          this['replaying'].add(replay.connection)
          replay.send(this['log'].messages, this['shown'])
        }
      })
    },
  },
  {
    name: 'shows-fetched-output',
    says: 'a new owner broadcasts the fetched output in addition to its replay',
    finds,
    plant: () => {
      return replace(OutputFeed, 'show', (show) => {
        return function (message) {
          if (this['shown'] < this['liveFrom'])
            this['services'].sockets.broadcast(this['key'], message)
          show.call(this, message)
        }
      })
    },
  },
  {
    name: 'holds-nothing-back',
    says: 'a task keeps broadcasting between a read of its output and its stop',
    finds,
    plant: () => replace(OutputFeed, 'hold', () => () => () => {}),
  },
]
