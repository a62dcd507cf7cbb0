import { WATCHER_PLANTS } from '../../plants/watcher-plants.js'
import { watcherCheck } from '../../entities/entity-sweeps.js'
import { type Finding, testBugs } from './bug-search.js'

const LEAVES = watcherCheck(['leave', 300])
const SPLITS = watcherCheck(['partition', 7_000])

const FINDINGS: Readonly<Record<string, Finding>> = {
  'broadcasts-after-rollback': [LEAVES, /the uncommitted note/],
  'ignores-second-owner': [SPLITS, /a gap|saw an answer end/],
  'reconnects-silently': [LEAVES, /without a reset/],
  'strands-watchers': [LEAVES, /has not received the last answer/],
  'replays-before-fetching': [LEAVES, /a gap: word/],
  'shows-fetched-output': [LEAVES, /a repetition: word/],
  'holds-nothing-back': [LEAVES, /a word that was not stored/],
}

testBugs(WATCHER_PLANTS, FINDINGS)
