import type { MemberIndex } from '../view/member-directory.js'
import type { MemberTable } from '../view/member-table.js'
import { isLive } from '../view/status-word.js'

/**
 * Returns the members that `self` should watch for crashes, using one idle TCP connection each.
 * They are the `count` live members that follow `self` on a circle ordered by id hash. Every member
 * therefore has the same number of watchers once the membership has converged.
 */
export function watchedBy(table: MemberTable, self: MemberIndex, count: number): MemberIndex[] {
  const nearest: MemberIndex[] = []
  const own = table.hash(self)
  const distance = (member: MemberIndex): number => (table.hash(member) - own) >>> 0
  for (let member = 0; member < table.bound; member++) {
    if (member === self || !table.has(member) || !isLive(table.word(member))) continue
    let place = nearest.length
    while (place > 0 && distance(nearest[place - 1]) > distance(member)) place--
    nearest.splice(place, 0, member)
    if (nearest.length > count) nearest.pop()
  }
  return nearest
}
