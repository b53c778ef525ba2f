// What each way of admission lets an agent do to the things of a third one, with default settings, and
// that nothing of it outlasts a removal or a revocation.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { describe, test } from 'node:test'
import { doorMethods } from '@myelin/door'
import {
  type Admission,
  admissions,
  onionParties,
  type Parties,
} from '@myelin/fixtures/least-rights/admissions'
import { rolesTable, succeeds } from '@myelin/fixtures/least-rights/attempt'
import { attempts, directAttempts } from '@myelin/fixtures/least-rights/attempts'
import { rawCalls, submittingCalls } from '@myelin/fixtures/least-rights/job-attempts'
import { deviations, openScene, passingTypes } from '@myelin/fixtures/least-rights/scene'
import { maySend, methodVerdicts, typeVerdicts } from '@myelin/fixtures/least-rights/verdicts'
import { defaultPolicy } from '@myelin/guard'
import { builtInTypes } from '@myelin/wire'
import { queueOperations } from '../../../../features/jobs/src/keeper/queue-operations.ts'
import { submitterCalls } from '../../../../features/jobs/src/rpc/calls.ts'
import { ownTypes } from '../../../../packages/wire/src/message-types/feature-types.ts'
import { typeNamesOf } from '../../../agent/src/features/name-conflicts.ts'
import * as features from '../../../agent/src/features.ts'
import { ownMethods } from '../../../daemon/src/control/own-methods.ts'

const types = [
  ...Object.keys(builtInTypes),
  'json',
  ...ownTypes,
  ...Object.values(features).flatMap(typeNamesOf),
]
const sorted = (names: Iterable<string>) => [...new Set(names)].sort()

test('every declared message type, method and call of a keeper has a verdict', async () => {
  assert.deepEqual(sorted(typeVerdicts.keys()), sorted(types))
  const methods = [...Object.keys(ownMethods), ...Object.keys(doorMethods)]
  for (const feature of Object.values(features))
    methods.push(...Object.keys((await feature.control?.())?.methods ?? {}))
  assert.deepEqual(
    sorted(methodVerdicts.keys()),
    sorted(methods.map((one) => one.replace('door/', ''))),
  )
  const known = [
    'local',
    'admission',
    ...types.map((type) => `type ${type}`),
    ...Object.keys(attempts).map((name) => `attempt ${name}`),
  ]
  for (const [method, verdict] of methodVerdicts) assert.ok(known.includes(verdict), method)
  const calls = Object.keys({ ...submitterCalls, ...queueOperations })
  assert.deepEqual(sorted([...rawCalls, ...submittingCalls]), sorted(calls))
})

test('the table of roles in the manual has the rights that are tried here', () => {
  const tried = [...Object.values(admissions).map(({ role }) => role), 'guest']
  const table = rolesTable(Object.keys(defaultPolicy).filter((role) => tried.includes(role)))
  const page = readFileSync(
    new URL('../../../../docs/guides/access/permissions.md', import.meta.url),
    'utf8',
  )
  assert.ok(page.includes(table), `docs/guides/access/permissions.md needs this table:\n${table}`)
})

async function assertNothing(parties: Parties) {
  assert.deepEqual(await deviations(parties, undefined), [])
  assert.deepEqual(await passingTypes(parties), [])
}

const slow = { tags: ['slow'] }

for (const [name, admission] of Object.entries(admissions))
  describe(name, { concurrency: true }, () => {
    const { role, isNamed } = admission

    test(`it gives the rights of ${role}, and no others`, async () => {
      await using opened = new AsyncDisposableStack()
      const { parties } = await openScene(opened, admission)
      assert.deepEqual(await deviations(parties, role), [])
      if (isNamed && !['subscriber', 'approver', 'member'].includes(role)) return
      const allowed = sorted(types).filter((type) => maySend(role, type))
      assert.deepEqual(await passingTypes(parties), allowed)
    })

    test('a removal ends all of them', slow, async () => {
      await using opened = new AsyncDisposableStack()
      const { parties, startHost } = await openScene(opened, admission)
      await parties.host.trust.remove(parties.peer.id)
      await assertNothing(parties)
      await parties.host.close({ drainMs: 0 })
      await assert.rejects(parties.peer.connect((await startHost()).id))
    })

    test('a revocation ends all of them', slow, async () => {
      await using opened = new AsyncDisposableStack()
      const { parties, revoke } = await openScene(opened, admission)
      await revoke()
      await assertNothing(parties)
    })

    test('a restart with the authority off gives none back', slow, async () => {
      await using opened = new AsyncDisposableStack()
      const { parties, revoke, startHost, authority } = await openScene(opened, admission)
      await revoke()
      await parties.host.close({ drainMs: 0 })
      await authority.disposeAsync()
      await assertNothing({ ...parties, host: await startHost() })
    })
  })

test('the third agent can use the vault and the share that name it', slow, async () => {
  await using opened = new AsyncDisposableStack()
  const { parties } = await openScene(opened, admissions['a plain invitation'] as Admission)
  for (const name of ['vault', 'share']) {
    const act = await attempts[name]?.prepare({ ...parties, peer: parties.third }, name)
    assert.ok(act && (await succeeds(act, true)), name)
  }
})

describe('a guest of an onion service', () => {
  test('it has the rights of guest, and no others', async () => {
    await using opened = new AsyncDisposableStack()
    const parties = await onionParties(opened)
    assert.deepEqual(await deviations(parties, 'guest', directAttempts), [])
    assert.deepEqual(
      await passingTypes(parties),
      sorted(types).filter((type) => maySend('guest', type)),
    )
  })

  test('a removal ends all of them', slow, async () => {
    await using opened = new AsyncDisposableStack()
    const parties = await onionParties(opened)
    await parties.host.trust.remove(parties.peer.id)
    assert.deepEqual(await deviations(parties, undefined, directAttempts), [])
  })
})
