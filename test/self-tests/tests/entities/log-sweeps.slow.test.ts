import { LOG_PLANTS } from '../../plants/log-plants.js'
import { type Finding, testBugs } from './bug-search.js'
import { BUSY, MEMORY_RESTARTS, RESTARTS, scripted, SPLIT } from './situations.js'

/** A log is written again while the pages of its predecessor are being deleted. */
const RECREATIONS = scripted(async (_, { serving: [{ node, journals }], logs }) => {
  const kinds = ['destroy', ...Array.from({ length: 16 }, () => 'log')]
  for (let round = 0; round < 3; round++) {
    await node.run(() => Promise.all(kinds.map((kind) => logs.call(journals, kind))))
  }
})

const FINDINGS: Readonly<Record<string, Finding>> = {
  'names-unwritten-pages': [BUSY, /is missing or damaged|missing from its slot or table/],
  'forgets-pending-deletions': [RESTARTS, /has been left behind/],
  'changes-pages-before-commit': [SPLIT, /is missing|has been left behind/],
  'reuses-log-ids': [RECREATIONS, /has been left behind|the log of "fay" is wrong/],
  'destroys-only-the-record': [BUSY, /of "fay" has been left behind/],
  'keeps-failed-appends': [BUSY, /the log of "\w+" is wrong/],
  'scatters-pages': [MEMORY_RESTARTS, /missing from its slot or table/],
}

testBugs(LOG_PLANTS, FINDINGS)
