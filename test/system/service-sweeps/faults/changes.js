// The planned changes that can accompany a fault. Each function resolves when its change has been made.
import { CHANGES as PLANNED } from '../changes/changes.js'

const peerOf = ({ members, plan }) => members[plan.peer]

export const CHANGES = {
  'a member joins': (run) => run.members.at(-1).join(),
  'the victim is drained': (run, victim) => victim.cluster && PLANNED.drain.apply(victim, run),
  'the victim leaves': (_run, victim) => victim.leave(),
  'a peer is drained': (run) => PLANNED.drain.apply(peerOf(run), run),
  'a peer leaves': (run) => peerOf(run).leave(),
}
