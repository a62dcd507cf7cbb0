import t from 'tap'
import {
  findDisorder,
  findForeignItem,
  type LogOperation,
} from '../../../sim/histories/append-log.js'

/** Describes an operation. Each character of `list` is one item, and a read has no `input`. */
function operation(begin: number, end: number, list?: string, input?: string): LogOperation {
  return { client: 0, key: 'k', input, begin, end, output: list === undefined ? list : [...list] }
}

const first = operation(1, 2, 'a', 'a')
const unknown = operation(3, Infinity, undefined, 'b')

t.test('an append without a response may take effect late, or never', async (t) => {
  const history = [
    first,
    unknown,
    operation(4, 5, 'a'),
    operation(6, 9, 'a'),
    operation(7, 8, 'ab'),
  ]
  t.equal(findForeignItem(history) ?? findDisorder(history), undefined)
})

t.test('an item that is repeated, has failed or comes from the future is reported', async (t) => {
  t.match(findForeignItem([operation(1, 2, 'aa', 'a')]), /^a was applied twice/)
  t.match(findForeignItem([first, operation(3, 4, 'ax')]), /^x took effect, although it failed/)
  t.match(findForeignItem([operation(1, 2, 'ab', 'a'), unknown]), /^b took effect/)
})

t.test('a lost append, a stale read and a misplaced append are reported', async (t) => {
  t.match(findDisorder([first, operation(1, 4, 'b', 'b')]), /\[a\] and \[b\] were both confirmed/)
  t.match(findDisorder([first, operation(3, 4, '')]), /^\[\] was returned after \[a\]/)
  t.match(findDisorder([unknown, operation(4, 5, 'ab', 'a')]), /^appending a returned \[a,b\]/)
})
