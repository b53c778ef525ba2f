import { verifyClaim } from '@myelin/claims'
import { bothWays, codeOf, type Scene } from './both-ways.ts'

async function start({ owner, peer }: Scene): Promise<void> {
  await Promise.all([owner.claims.start([peer.id]), peer.claims.start([owner.id])])
}

bothWays(
  'names are taken and released, and a budget is spent once',
  async (scene) => {
    await start(scene)
    const { agent, owner, peer } = scene
    const { claims } = agent
    const named = (value: object) =>
      Object.fromEntries(
        Object.entries(value).map(([key, one]) => [key, one === owner.id ? 'office' : one]),
      )
    await peer.claims.take('theirs')
    const owners = [
      (await claims.take('ours')) === owner.id,
      (await claims.take('theirs')) === peer.id,
    ]
    await peer.claims.release('theirs')
    await claims.release('ours')
    await claims.fund('gpu', 10)
    const spent = await claims.spend('gpu', 7, { note: 'training' })
    const status = await claims.status()
    return {
      owners,
      spent: named(spent),
      again: (await claims.spend('gpu', 7, { note: '' })).isSpent,
      ours: (await claims.list()).find(({ name }) => name === 'ours'),
      isProven: verifyClaim(await claims.prove('budget', 'gpu')).ok,
      status: [status.members.length, status.liars],
    }
  },
  {
    owners: [true, true],
    spent: {
      kind: 'budget',
      name: 'gpu',
      owner: 'office',
      total: 10,
      spent: 7,
      by: 'office',
      note: 'training',
      isSpent: true,
    },
    again: false,
    ours: { kind: 'name', name: 'ours', owner: undefined },
    isProven: true,
    status: [2, []],
  },
)

bothWays(
  'claims are refused without a register, with wrong arguments, and without a quorum',
  async (scene) => {
    const { claims } = scene.agent
    const outside = await codeOf(() => claims.status())
    await start(scene)
    await claims.fund('gpu', 10)
    const codes = [
      outside,
      await codeOf(() => claims.take('')),
      await codeOf(() => claims.take('\ud800')),
      await codeOf(() => claims.take('a', { timeoutMs: {} as never })),
      await codeOf(() => claims.spend('gpu', 0.5)),
      await codeOf(() => claims.prove('name', 'none')),
    ]
    await scene.peer.close()
    const error = await claims.take('late', { timeoutMs: 200 }).catch((thrown) => thrown)
    return [...codes, `${error.name} ${error.code}`]
  },
  [...Array(6).fill('NODE_CLAIM'), 'ConsensusError CONSENSUS_NO_QUORUM'],
)
