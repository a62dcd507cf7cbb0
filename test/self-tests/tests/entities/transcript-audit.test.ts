import t from 'tap'
import { findTranscriptViolation } from '../../entities/transcript-audit.js'

function check(transcript: string): string | undefined {
  const lines = transcript.split(', ').map((line) => {
    return line.split(' ').map((part, at) => (at === 0 ? part : Number(part)))
  })
  return findTranscriptViolation(lines as never, [7, 8, 9])
}

t.test('the audit accepts only complete transcripts of committed turns', async (t) => {
  t.equal(findTranscriptViolation([], []), undefined)
  t.equal(check('hello 1, word 1 0, note 8, word 2 0, word 2 1, completed 2 2, note 9'), undefined)
  t.match(check('note 7'), 'before the output of onConnect')
  t.match(check('hello 0, hello 0'), 'without a reset')
  t.match(check('hello 0, note 8'), 'a gap')
  t.match(check('hello 1, note 7'), 'a repetition')
  t.match(check('hello 3, note 10'), 'uncommitted')
  t.match(check('hello 0, word 1 1'), 'a gap')
  t.match(check('hello 0, word 1 0, word 1 0'), 'a repetition')
  t.match(check('hello 0, word 1 0, completed 1 2'), 'after 1 of 2 words')
  t.match(check('hello 0, word 1 0, word 1 1, stopped 1 1'), 'not stored')
  t.match(check('hello 0, word 1 0, stopped 1 1, word 1 1'), 'not stored')
})
