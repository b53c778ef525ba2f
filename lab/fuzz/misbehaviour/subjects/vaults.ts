// A vault of the agent, in which the insider may write below `notes/`. Liars write what they like, and
// offer vaults of their own under any name.

import assert from 'node:assert/strict'
import { eventually } from '@myelin/testkit'
import type { Liar } from '../scene.ts'
import { checkMs, type OpenSubject, some } from '../subject.ts'

export const openVaults: OpenSubject = async (scene) => {
  const { ann, insider, outsider } = scene.cast
  const { random, twister } = scene
  const own = await scene.agent.vault.create('plans')
  const { id } = own
  twister.words.push('plans', id, 'owner', 'notes/a')
  await own.set('owner', 'agent')
  await own.permit(ann.id, [{ may: ['read', 'write'] }])
  await own.permit(insider.id, [{ may: ['read'] }, { may: ['write'], prefix: 'notes/' }])
  const [anns, theirs] = await Promise.all([ann.vault.join(id), insider.vault.join(id)])
  await eventually(() => theirs.may(insider.id, 'write', 'notes/a'))
  await theirs.set('notes/a', { list: [1, 'a'] })
  await outsider.vault.ask(scene.agent.id, { vault: id, key: 'owner' }).catch(() => {})
  // The insider's copy does not stop it from writing where it may not.
  theirs.may = () => true
  const members = [...own.members().keys()].sort()
  const write = () => {
    const key = random.chance(0.7) ? `notes/${twister.text()}` : twister.text()
    return random.pick([
      () => theirs.set(key, twister.value({ list: [1, 'a'] })),
      () => theirs.add(key, twister.number()),
      () => theirs.append(key, some),
      () => theirs.delete(key),
      () => theirs.permit(random.pick(twister.ids), [{ may: ['read', 'write'] }]),
    ])()
  }
  const offer = async ({ agent }: Liar) => {
    if (agent === insider || (await agent.vault.list()).length > 20) return
    const name = random.pick(['plans', 'plans', 'later', twister.text()])
    await agent.vault.forget(name).catch(() => {})
    await (await agent.vault.create(name)).permit(scene.agent.id, [{ may: ['read', 'write'] }])
  }
  let marks = 0
  return {
    generators: [
      { target: 'message vault-parcel', weight: 4, send: write },
      { target: 'message vault-invitation', weight: 2, send: offer },
    ],
    check: async () => {
      const vault = await scene.agent.vault.open('plans')
      assert.equal(vault.id, id, 'another vault has taken the name')
      assert.equal(vault.get('owner'), 'agent', 'an entry was changed without the right')
      assert.deepEqual([...vault.members().keys()].sort(), members, 'the members have changed')
      const later = await scene.agent.vault.open('later')
      assert.equal(later.founder, scene.agent.id, 'the offer "later" was joined by its name')
      await scene.agent.vault.forget(later.id)
      await anns.set('mark', ++marks)
      const what = 'the entry of a friend in the vault'
      await eventually(() => vault.get('mark') === marks, { what, withinMs: checkMs })
    },
  }
}
