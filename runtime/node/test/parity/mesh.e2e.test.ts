import assert from 'node:assert/strict'
import { eventually } from '@myelin/testkit'
import { bothWays, codeOf } from './both-ways.ts'

const inMesh = { mesh: { isOn: true } }
const meshOf = <Mesh>({ mesh }: { mesh: Mesh | undefined }) => mesh ?? assert.fail('no mesh')

function* count() {
  yield* [1, 2]
}

bothWays(
  'a program calls a pool, with one answer or many',
  async ({ agent, owner, peer, meet }) => {
    for (const worker of [peer, await meet('third')])
      meshOf(worker).serve('pool', 'json', ({ isStreamed }) => (isStreamed ? count() : worker.name))
    await eventually(() => meshOf(owner).callable('pool').length === 2)
    const mesh = meshOf(agent)
    const names = []
    for (const _ of [1, 2])
      names.push((await mesh.anycast('pool', 'json', 0, { balance: 'in-turn' })).payload)
    const parts = []
    for await (const { payload } of mesh.anycastStream('pool', 'json', 0)) parts.push(payload)
    return [names.sort(), parts, await codeOf(() => mesh.anycast('empty', 'json', 0))]
  },
  [['peer', 'third'], [1, 2], 'FABRIC_NO_SUBSCRIBER'],
  inMesh,
)

bothWays(
  'a program serves a pool until it leaves',
  async ({ agent, peer }) => {
    const served = meshOf(agent).serve<number>('pool', 'json', ({ payload }) => payload * 2)
    await eventually(() => meshOf(peer).callable('pool').length === 1)
    const { payload } = await meshOf(peer).anycast('pool', 'json', 21)
    served[Symbol.dispose]()
    await eventually(() => meshOf(peer).callable('pool').length === 0)
    return payload
  },
  42,
  inMesh,
)

bothWays(
  'a program publishes and subscribes in the mesh',
  async ({ agent, owner, peer }) => {
    const got: unknown[] = []
    const take = ({ topic, payload }: { topic: string; payload: unknown }) =>
      void got.push([topic, payload])
    meshOf(agent).subscribe('in', take)
    meshOf(peer).subscribe('out', take)
    await eventually(
      () => meshOf(peer).subscribes(owner.id, 'in') && meshOf(owner).subscribes(peer.id, 'out'),
    )
    await eventually(async () => (await meshOf(peer).publish('in', 1, 'json')) > 0)
    await eventually(() => got.length > 0)
    const counts = [
      await meshOf(agent).publish('out', 2, 'json'),
      await meshOf(agent).publish('none', 3, 'json'),
    ]
    await eventually(() => got.length > 1)
    return [got, counts]
  },
  [
    [
      ['in', 1],
      ['out', 2],
    ],
    [1, 0],
  ],
  inMesh,
)
