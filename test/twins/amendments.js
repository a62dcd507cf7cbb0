import { cpSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'

/** A flag of calls that 2b62722a does not use. */
const CLEAN_UP_FLAG = 1 << 13

/**
 * The intended changes that can shift many figures, above all those of a saturated program. An entry of
 * intended.js would have to exempt all of those figures. An amendment instead makes the same change to
 * the release, and a figure is reported if it is worse than on both versions of the release. Keep each
 * amendment minimal, because a fault that it shares with `lib` is not reported.
 *
 * @type {readonly Amendment[]}
 *
 * @typedef Amendment
 * @property {string} release
 * @property {string} reason
 * @property {string} upgradeNote A quotation from docs/operations/upgrading.md that tells users.
 * @property {number} example A program that runs the amended code.
 * @property {string} file The file of the built release.
 * @property {readonly [string, string][]} replacements Each original text must occur exactly once.
 */
export const AMENDMENTS = [
  {
    release: '2b62722',
    reason:
      'Only one in eight messages, alarms and callbacks waits for the write mark. ' +
      'Alarms and callbacks share a check that is in flight.',
    upgradeNote: 'Most background work starts sooner',
    example: 487898065,
    file: 'dist/chunks/entities.js',
    replacements: [
      [
        'if (host.losses?.canVerify && this.tickets?.size) await',
        `this.hasFloors = !host.losses?.canVerify;
        if (!this.hasFloors && this.tickets?.size && batch.some(() => Math.random() < 1 / 8)) await`,
      ],
      [
        'await losses.verify()',
        'Math.random() < 1 / 8 && await losses.verify(losses.mark.current)',
      ],
      ['async verify() {', 'async verify(checkInFlight) {'],
      ['await this.mark.check() ===', 'await (checkInFlight ?? this.mark.check()) ==='],
    ],
  },
  {
    release: '2b62722',
    reason: 'On a full store, an entity with a state may make nested calls, as a clean-up needs.',
    upgradeNote: 'expect an entity with a state to send its nested calls',
    example: 620055875,
    file: 'dist/chunks/entities.js',
    replacements: [
      ['!this.room.isTight || isDeletion(turn)', '!this.room.isTight || turn.record.state'],
    ],
  },
  {
    release: '2b62722',
    reason:
      'The nested calls of a method that destroys its entity have room beyond the reserve. ' +
      'A method can destroy after those calls, so a few of its turns are trusted in advance.',
    upgradeNote: 'the entity may be about to destroy itself',
    example: 620055875,
    file: 'dist/chunks/entities.js',
    replacements: [
      [
        'forTurn(lane, job, turn) {',
        `credits = {};
        forTurn(lane, job, turn) {
        if (typeof job.outcome === "string" && turn.steps && isDeletion(turn)) this.credits[job.call.method] = 16;`,
      ],
      [
        'const isNew = hasCaller(request) &&',
        `this.credits[call.method] ??= 4;
        turn.isTrusted = this.room.isTight && turn.record.state && this.credits[call.method]-- > 0;
        const isNew = hasCaller(request) &&`,
      ],
      [
        'flags & (FLAG.durable | FLAG.inDoubt)',
        `flags & (FLAG.durable | FLAG.inDoubt) | (this.isTrusted || isDeletion(this) ? ${CLEAN_UP_FLAG} : 0)`,
      ],
      [
        'if (call.flags & FLAG.durable || effectBytes < 0)',
        `if (call.flags & ${CLEAN_UP_FLAG} && effectBytes <= 0) return 1.25;
        if (call.flags & FLAG.durable || effectBytes < 0)`,
      ],
    ],
  },
  {
    release: '2b62722',
    reason: 'A nested call does not fail merely because other commits have reserved the last room.',
    upgradeNote: 'a nested call is retried instead of failing',
    example: 620056199,
    file: 'dist/chunks/entities.js',
    replacements: [
      ['outcome.isFull && call.chain', 'outcome.isFull && outcome.isLasting && call.chain'],
      [
        'const shortage = room.grant(lane.entity.slot, bytes, reserveShare);',
        `let shortage = room.grant(lane.entity.slot, bytes, reserveShare);
        if (shortage?.isFull === false && reserveShare === RESERVE_SHARE.nesting)
          shortage = room.grant(lane.entity.slot, bytes, RESERVE_SHARE.accepted);`,
      ],
    ],
  },
  {
    release: '2b62722',
    reason: 'A refused call is not repeated merely to store the receipt of its refusal.',
    upgradeNote: 'even if room would have appeared in time',
    example: 620056199,
    file: 'dist/chunks/entities.js',
    replacements: [
      [
        'return further ? retryOfTurn(turn, further) : refusal;',
        `if (further && turn.call.chain.length > 0) return retryOfTurn(turn, shortage);
        turn.lacksReceipt = further;
        return refusal;`,
      ],
      ['isRetry(outcome) || !(isChanged', 'turn.lacksReceipt || isRetry(outcome) || !(isChanged'],
    ],
  },
  {
    release: '2b62722',
    reason: 'Records are smaller, so a store becomes full later, and during other calls.',
    upgradeNote: 'The store fills more slowly',
    example: 10155,
    file: 'dist/chunks/entities.js',
    replacements: [
      [
        'serve(call, attempt, from) {',
        `floors = new Map();
        serve(call, attempt, from) {
        if (call.step === "" && isTransientCaller(call.caller))
          this.floors.set(call.caller, Math.max(call.rootFloor, this.floors.get(call.caller) ?? 0));`,
      ],
      [
        'const row = rowOf(record2, host.newEtag()',
        `for (const entry of record2.receipts) {
          const floor = host.floors.get(entry.caller);
          if (entry.list.length === 0 || !(floor > entry.floor)) continue;
          discard(entry.list, floor);
          Object.assign(entry, { floor, json: undefined });
        }
        const row = rowOf(record2, host.newEtag()`,
      ],
    ],
  },
  {
    release: '2b62722',
    reason:
      'The pages of logs can be on another shard, whose losses need a write mark of their own.',
    upgradeNote: 'also checks those pages for lost writes',
    example: 10730,
    file: 'dist/chunks/entities.js',
    replacements: [
      ['new PageStore({', 'new PageStore({ written: () => this.losses?.pageMark?.written(),'],
      ['void 0, row)) return;', 'void 0, row)) return this.deps.written();'],
      [
        'this.mark = deps.isShared',
        `if (deps.isShared) this.pageMark = new WriteMark({ ...deps, lost() {} });
        this.mark = deps.isShared`,
      ],
      ['this.mark?.tick();', 'this.mark?.tick(); this.pageMark?.tick();'],
      ['await this.mark?.close();', 'await this.mark?.close(); await this.pageMark?.close();'],
    ],
  },
  {
    release: '2b62722',
    reason:
      'A database can lose a page before the commit that seals it, so each page is read once.',
    upgradeNote: 'Each new page of a log costs one more read',
    example: 10730,
    file: 'dist/chunks/entities.js',
    replacements: [
      [
        'this.progress.push([name2, (current) => current.id === id ? sealed(',
        `if (host.losses) pages.forEach((_, at) => host.pages.load(key, id, to + at).catch(() => {}));
        this.progress.push([name2, (current) => current.id === id ? sealed(`,
      ],
    ],
  },
  {
    release: '2b62722',
    reason:
      'A call that `maxWaitMs` refuses must never have started, so a call that was rolled back keeps waiting.',
    upgradeNote: '`maxWaitMs` no longer refuses a call that was rolled back',
    example: 395095485,
    file: 'dist/chunks/entities.js',
    replacements: [
      ['call.waitLimitMs === void 0 ||', 'call.waitLimitMs === void 0 || call.hasWaited ||'],
    ],
  },
  {
    release: '2b62722',
    reason:
      'A pause must reach the hosts beyond a partition, so owners with new tasks read the rules every second.',
    upgradeNote: 'reloads that row once per second',
    example: 190066698,
    file: 'dist/chunks/entities.js',
    replacements: [
      ['shared.workers.add(this);', 'shared.workers.add(this); this.host.hasNewTask = true;'],
      [
        'losses?.tick();',
        `losses?.tick();
        const isStale = this.host.hasNewTask && ring.peers.lostMembers().length > 0;
        if (isMonitored && (isStale || !this.hasRules)) {
          [this.hasRules, this.host.hasNewTask] = [true, false];
          this.store.open({ type: "gyre:rules", cluster, ring }).load("rules").catch(() => {});
        }`,
      ],
    ],
  },
]

/** Returns a temporary copy of a built release with the amendments. The caller must remove the copy. */
export function amendedCopy(folder, amendments) {
  const texts = new Map()
  for (const { file, replacements } of amendments) {
    for (const [original, replacement] of replacements) {
      const parts = (texts.get(file) ?? readFileSync(join(folder, file), 'utf8')).split(original)
      if (parts.length !== 2) {
        throw new Error(
          `expected "${original}" once in ${file}, found it ${parts.length - 1} times`,
        )
      }
      texts.set(file, parts.join(replacement))
    }
  }
  mkdirSync('.tap', { recursive: true })
  const copy = mkdtempSync(resolve('.tap/amended-'))
  for (const name of ['dist', 'package.json']) {
    cpSync(join(folder, name), join(copy, name), { recursive: true })
  }
  symlinkSync(resolve(folder, 'node_modules'), join(copy, 'node_modules'))
  for (const [file, text] of texts) writeFileSync(join(copy, file), text)
  return copy
}
