// The checks of the items of a storm (`npm run lab -- storm`) can fail, and excuse no more than a restore may lose.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import type { AgentId } from '@myelin/identity'
import { commandsIn } from '../faults/storm/advice.ts'
import {
  checkKept,
  checkLiars,
  checkRan,
  checkRemoved,
  checkSent,
} from '../faults/storm/checks/items.ts'
import { checkRepeats } from '../faults/storm/checks/notes.ts'
import { type Deed, keptKinds, Ledger, sentKinds } from '../faults/storm/ledger.ts'
import type { StormScene } from '../faults/storm/scene.ts'

const actor = (name: string) => ({ name, agent: `id-${name}` as AgentId, home: '', port: 0 })
const scene: StormScene = {
  agents: ['agent-1', 'agent-2', 'agent-3', 'agent-4'].map(actor),
  relay: actor('relay'),
  engine: '',
  pace: 1,
  mailsDue: 0,
  startMs: 0,
  calmMs: 1000,
}
const everyone = [...scene.agents, scene.relay].map(({ name }) => name)

/** In each of these storms, agent-2 is backed up at 100 and lost at 200. */
function ledgerWith(t: TestContext, ...deeds: readonly Deed[]): Ledger {
  const ledger = new Ledger(mkdtempSync(join(tmpdir(), 'myelin-items-')))
  t.after(() => rmSync(ledger.folder, { recursive: true }))
  ledger.add('losses', { name: 'agent-2', backupMs: 100, lostMs: 200 })
  for (const deed of deeds) ledger.add('did', deed)
  return ledger
}

const made = (kind: Deed['kind'], author: string, ms: number): Deed => ({
  kind,
  item: `${author}.${ms - 1}`,
  ms,
})

test('an item that one of its stores lacks is a fault', (t) => {
  for (const kind of keptKinds) {
    const deed = made(kind, 'agent-2', 50)
    const ledger = ledgerWith(t, deed)
    for (const name of everyone) ledger.hold(name, { [kind]: [deed.item] })
    assert.deepEqual(checkKept(ledger, scene), { faults: [], excused: 0 })
    const keeper = kind === 'key' ? 'agent-2' : 'agent-4'
    ledger.hold(keeper, {})
    const fault = `${keeper} lacks 1 of the kind ${kind}, agent-2.49 the first`
    assert.deepEqual(checkKept(ledger, scene).faults, [fault])
  }
})

test('a restore may lose entries and keys made since the backup, but no value or claim', (t) => {
  const isExcused = (deed: Deed) => checkKept(ledgerWith(t, deed), scene).faults.length === 0
  assert.deepEqual(
    keptKinds.filter((kind) => isExcused(made(kind, 'agent-2', 150))),
    ['entry', 'key'],
  )
  for (const kind of keptKinds) {
    for (const ms of [50, 250]) assert.ok(!isExcused(made(kind, 'agent-2', ms)), `${kind} ${ms}`)
    assert.ok(!isExcused(made(kind, 'agent-3', 150)), kind)
  }
})

test('a job is owed by its keeper alone, and is lost only with that', (t) => {
  const faults = (keeper: string, ms: number) =>
    checkKept(ledgerWith(t, { ...made('job', 'agent-2', ms), keeper }), scene).faults
  assert.deepEqual(faults('agent-2', 150), [])
  assert.deepEqual(faults('relay', 150), ['relay lacks 1 of the kind job, agent-2.149 the first'])
  assert.equal(faults('agent-2', 50).length, 1)
})

test('an entry that a surviving machine had is not lost with its author', (t) => {
  const deed = made('entry', 'agent-2', 150)
  const [seen, held] = [ledgerWith(t, deed), ledgerWith(t, deed)]
  seen.add('heard', { ...deed, by: 'agent-3', ms: 160 })
  held.hold('agent-3', { entry: [deed.item] })
  assert.equal(checkKept(seen, scene).faults.length, 4)
  assert.equal(checkKept(held, scene).faults.length, 3)
})

test('a removal withdraws only the entries that the founder of the vault did not have', (t) => {
  const deed = made('entry', 'spare-1', 50)
  const faultsIfHeardBy = (by: string, isRemoved = true, isReported = true) => {
    const ledger = ledgerWith(t, deed)
    if (isRemoved) ledger.add('leaving', { name: 'spare-1' })
    ledger.add('heard', { ...deed, by, ms: 60 })
    if (isReported) ledger.add('withdrawn', { item: deed.item, by })
    return checkKept(ledger, scene).faults.length
  }
  assert.equal(faultsIfHeardBy('agent-3'), 0)
  assert.equal(faultsIfHeardBy('agent-1'), 4)
  assert.equal(faultsIfHeardBy('agent-3', false), 4)
  assert.equal(faultsIfHeardBy('agent-3', true, false), 4, 'a copy has dropped it in silence')
})

test('a revoked ticket key that is back is a fault', (t) => {
  const { item } = made('key', 'agent-2', 50)
  const ledger = ledgerWith(t, made('key', 'agent-2', 50))
  ledger.add('revoked', { item, ms: 150 })
  assert.deepEqual(checkKept(ledger, scene).faults, [])
  ledger.hold('agent-2', { key: [item] })
  assert.deepEqual(checkKept(ledger, scene).faults, [`the revoked ticket key ${item} works`])
})

test('an item that has not reached its recipient is a fault', (t) => {
  for (const kind of sentKinds) {
    const deed = { ...made(kind, 'agent-1', 150), to: ['agent-3'] }
    const ledger = ledgerWith(t, deed)
    ledger.add('heard', { ...deed, by: 'agent-4' })
    assert.equal(checkSent(ledger, scene).faults.length, 1, kind)
    ledger.add('heard', { ...deed, by: 'agent-3' })
    assert.deepEqual(checkSent(ledger, scene), { faults: [], excused: 0 })
  }
})

test('a lost machine takes with it only what was found in its files', (t) => {
  const letter = { ...made('letter', 'agent-2', 150), to: ['agent-3'] }
  const note: Deed = { ...letter, kind: 'note', wallMs: [900, 910] }
  const isExcused = (deed: Deed, found: object) => {
    const ledger = ledgerWith(t, deed)
    ledger.add('stranded', { kind: 'letter', item: deed.item, at: 'agent-2', ...found })
    return checkSent(ledger, scene).faults.length === 0
  }
  assert.ok(isExcused(letter, {}))
  assert.ok(isExcused(letter, { at: 'agent-3' }))
  for (const other of [{ at: 'agent-4' }, { kind: 'bundle' }, { item: 'agent-2.148' }])
    assert.ok(!isExcused(letter, other), JSON.stringify(other))
  const frame = { kind: 'note', item: 'agent-2.905', to: 'agent-3' }
  assert.ok(isExcused(note, frame))
  for (const other of [{ to: 'agent-4' }, { item: 'agent-2.911' }, { item: 'agent-1.905' }])
    assert.ok(!isExcused(note, { ...frame, ...other }), JSON.stringify(other))
})

test('a note that one process reads twice is a fault', (t) => {
  const ledger = ledgerWith(t)
  const note = { ...made('note', 'agent-1', 50), by: 'agent-3' }
  for (const lifeMs of [1, 2]) ledger.add('heard', { ...note, lifeMs })
  assert.deepEqual(checkRepeats(ledger), [])
  ledger.add('heard', { ...note, lifeMs: 2 })
  assert.deepEqual(checkRepeats(ledger), ['agent-3 has read the note agent-1.49 twice'])
})

test('a removed agent that hears something new, or calls the domain, is a fault', (t) => {
  const ledger = ledgerWith(t)
  ledger.add('removed', { name: 'spare-1', at: 'agent-2', ms: 300 })
  ledger.add('heard', { ...made('entry', 'agent-2', 290), by: 'spare-1', ms: 400 })
  ledger.add('heard', { ...made('call', 'spare-1', 290), by: 'agent-2', ms: 400 })
  assert.deepEqual(checkRemoved(ledger), [])
  ledger.add('heard', { ...made('note', 'agent-2', 310), by: 'spare-1' })
  ledger.add('heard', { ...made('call', 'spare-1', 310), by: 'agent-2' })
  assert.equal(checkRemoved(ledger).length, 2)
})

test('an agent that is listed or logged as a liar is a fault', (t) => {
  const ledger = ledgerWith(t)
  const accuse = (of: string) => ledger.add('accused', { by: 'agent-1', agent: 'id-agent-2', of })
  accuse('batch_early')
  assert.deepEqual(checkLiars(ledger, scene), [])
  accuse('log_forked')
  accuse('batch_unpermitted')
  writeFileSync(join(ledger.folder, 'relay.log'), '{"event":"member-lied"}\n')
  assert.deepEqual(checkLiars(ledger, scene), [
    'agent-1 accuses agent-2 of log_forked',
    'agent-1 accuses agent-2 of batch_unpermitted',
    'relay has logged member-lied',
  ])
})

test('a kind that never ran is a fault', () => {
  assert.deepEqual(checkRan({ letter: 3, restore: 0 }), ['never ran: restore'])
})

test('the operator finds the commands in what is printed', () => {
  const printed =
    'Check "myelin trust list" first.\nEnd that with: myelin vault revoke a b\nmyelin down'
  const commands = commandsIn(printed).map((words) => words.join(' '))
  assert.deepEqual(commands, ['trust list', 'vault revoke a b', 'down'])
})
