// Agents that have nothing but BitChat, over multicast on loopback.

import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { describe, test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import {
  freeArea,
  heardOf,
  loopback,
  onAir,
  radioAgent,
  trust,
} from '@myelin/fixtures/radios/radio-scene'
import { pin, requires, withKey } from '@myelin/fixtures/rights/requirements'
import { eventually, freePort, verifies } from '@myelin/testkit'

describe('BitChat', { concurrency: true }, () => {
  test('agents that come to trust each other exchange mail, and the air shows neither it nor their records', async () => {
    verifies('R259')
    const { group, port, radio } = await freeArea()
    await using listener = createSocket({ type: 'udp4', reuseAddr: true }).bind(port, group)
    await once(listener, 'listening')
    listener.addMembership(group, loopback)
    const air: Buffer[] = []
    listener.on('message', (frame) => air.push(frame))
    await using ann = await radioAgent('ann', [radio], { listen: ['/memory/for-friends-only'] })
    await using ben = await radioAgent('ben', [radio])
    await trust(ann, ben)
    await eventually(
      () => heardOf(ann, ben)?.isAdmitted && heardOf(ben, ann)?.isAdmitted === false,
      onAir,
    )
    await eventually(() => ann.network.bundles?.bitchat?.costOf(ben.id, 1) === undefined, onAir)
    await trust(ben, ann)
    const sent = ann.mail.send(ben.id, 'data', utf8Encode('meet at noon'))
    const mail = await ben.mail.inbox().next()
    assert.deepEqual(
      [mail?.from, utf8Decode(mail?.payload as Uint8Array)],
      [ann.id, 'meet at noon'],
    )
    await sent
    assert.deepEqual(ben.peers(), [])
    assert.ok(Buffer.from(ann.security.record().encoded).includes('for-friends-only'))
    const shards = Buffer.concat(air.map((frame) => frame.subarray(20)))
    assert.ok(air.length > 50 && !shards.includes('at noon') && !shards.includes('friends'))
  })

  test('mail waits for a required post-quantum key, and goes on when that is pinned', async () => {
    const { radio } = await freeArea()
    await using ann = await radioAgent('ann', [radio], requires.key)
    await using ben = await radioAgent('ben', [radio], withKey)
    await Promise.all([trust(ann, ben), trust(ben, ann)])
    await ben.mail.send(ann.id, 'data', utf8Encode('hello'), { receipt: 'none' })
    await eventually(() => heardOf(ann, ben)?.isAdmitted === false, onAir)
    await pin(ann, ben)
    assert.equal((await ann.mail.inbox().next())?.from, ben.id)
  })

  test('an agent whose role lacks the type bundle hands over none', async () => {
    const { radio } = await freeArea()
    await using ann = await radioAgent('ann', [radio])
    await using ben = await radioAgent('ben', [radio])
    await Promise.all([trust(ann, ben), trust(ben, ann, 'observer')])
    const note = { payload: utf8Encode('hello'), lifetimeMs: 600_000 }
    const [from, to] = [ann.network.bundles?.node, ben.network.bundles?.node]
    await from?.send({ ...note, destination: `dtn://${ben.id}/box` })
    await eventually(() => from?.counts.sent === 1, onAir)
    assert.deepEqual([from?.usage.bundles, to?.counts.received], [1, 0])
  })

  test('an agent that is removed is no neighbour any more, and its bundles are refused', async () => {
    const { radio } = await freeArea()
    await using ann = await radioAgent('ann', [radio])
    await using ben = await radioAgent('ben', [radio])
    await Promise.all([trust(ann, ben), trust(ben, ann)])
    const [from, to] = [ann.network.bundles?.node, ben.network.bundles?.node]
    await eventually(() => from?.neighbours.length === 1 && to?.neighbours.length === 1, onAir)
    await ben.trust.remove(ann.id)
    await eventually(() => to?.neighbours.length === 0, onAir)
    await from?.send({
      destination: `dtn://${ben.id}/box`,
      payload: utf8Encode('hello'),
      lifetimeMs: 600_000,
    })
    await eventually(() => from?.counts.sent === 1, onAir)
    assert.deepEqual([from?.usage.bundles, to?.usage.bundles], [1, 0])
  })

  test('mail reaches an agent that sleeps, through its friend', async () => {
    const [west, east] = [await freeArea(), await freeArea()]
    await using ann = await radioAgent('ann', [west.radio])
    await using hub = await radioAgent('hub', [west.radio, east.radio])
    await using sensor = await radioAgent('sensor', [east.radio], { bitchat: { sleepMs: 2500 } })
    for (const other of [ann, hub]) await Promise.all([trust(sensor, other), trust(other, sensor)])
    sensor.handle('data', () => {})
    await eventually(() => heardOf(ann, sensor)?.sleeps, onAir)
    const receipt = await ann.mail.send(sensor.id, 'data', utf8Encode('hi'), { receipt: 'read' })
    assert.equal(receipt.signer, sensor.id)
  })

  test('beside an open session, only an agent that prefers energy sends mail by radio', async () => {
    verifies('R257')
    const { radio } = await freeArea()
    await using hub = await radioAgent('hub', [radio], { listen: ['/memory/bitchat-hub'] })
    await using laptop = await radioAgent('laptop', [radio])
    await using phone = await radioAgent('phone', [radio], { mailbox: { prefer: 'energy' } })
    hub.handle('data', () => {})
    for (const one of [laptop, phone])
      await one.join(await hub.invite({ roles: ['member'] }), { roles: ['member'] })
    await eventually(
      () => heardOf(laptop, hub)?.isAdmitted && phone.mail.explain(hub.id).path === 'bundle',
      onAir,
    )
    assert.equal(laptop.mail.explain(hub.id).path, 'direct')
    const ownFrames = () => {
      const { sent = 0, repeated = 0 } = phone.network.bundles?.bitchat?.counts ?? {}
      return sent - repeated
    }
    const before = ownFrames()
    const payload = crypto.getRandomValues(new Uint8Array(12_000))
    await phone.mail.send(hub.id, 'data', payload, { receipt: 'read' })
    assert.ok(ownFrames() - before >= payload.length / 80)
  })

  test('a radio that cannot be used is named, with the reason', async () => {
    const closed = `/ip4/${loopback}/tcp/${await freePort()}/hci`
    for (const [radio, reason] of [
      [closed, /ECONNREFUSED/],
      ['/dev/null', /not a serial device/],
      ['/ip4/239.1.1.300/udp/1', /not valid/],
    ] as const)
      await assert.rejects(radioAgent('ann', [radio]), { code: 'NODE_RADIO', message: reason })
    await assert.rejects(radioAgent('ann', ['wifi']), /bitchat\.radios/)
  })
})
