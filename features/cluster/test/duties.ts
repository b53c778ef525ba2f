// Clusters in the suite of duties (spec/duties.md).

import assert from 'node:assert/strict'
import { utf8Encode } from '@myelin/base'
import {
  advised,
  type Machine,
  type Play,
  type Scene,
  type Use,
  until,
} from '@myelin/fixtures/duties'
import { etcdServer, natsServer, type Server } from '@myelin/fixtures/servers/servers'
import { createAgentForTask } from '@myelin/node'
import { skipWithoutTool } from '@myelin/testkit'

const values: Pick<Play, 'work' | 'read'> = {
  work: (at, key) => at.call('cluster-put', { key, value: utf8Encode(key) }),
  read: async (at) => (await at.call('cluster-list', {})).keys,
}

const backup = { says: 'Saves the log while it is written.' }
const second: Use['duties']['second'] = {
  says: 'Commands use the running agent. A program is refused.',
  command: ['cluster', 'get', 'first'],
  prints: /first/,
  program: async ({ ann }) => {
    await using agent = await createAgentForTask({ home: ann.home })
    await agent.cluster.put('second', new Uint8Array(1))
  },
  refusal: /another process.*cluster|cluster.*another process/,
}

async function voters(at: Machine): Promise<readonly string[]> {
  const { members } = await at.call('cluster-status', {})
  return members.flatMap(({ agent, isVoter }) => (isVoter ? [agent] : []))
}

const hasPart = async ({ ann, last }: Scene) => (await voters(ann)).includes(last.id)
const idsOf = (machines: readonly Machine[]) => machines.map(({ id }) => id)
const anew = ({ ann }: Scene) => ann.call('cluster-start', { isNew: true, members: [] })

function found({ all }: Scene, how: { readonly tolerates?: 'lies'; readonly at?: string } = {}) {
  const params = { isNew: true, members: idsOf(all), ...how }
  return Promise.all(all.map((one) => one.call('cluster-start', params)))
}

const raft: Use = {
  title: 'Cluster, Raft',
  feature: 'cluster',
  play: { scene: 'four', begin: found, ...values },
  duties: {
    restart: { says: 'Keeps its values.' },
    second,
    health: { says: 'Shows a lost quorum.', check: 'quorum' },
    backup,
    restore: {
      says: 'The member does not count until it has caught up.',
      outcome: 'catches up',
      alone: async ({ bob }) => assert.ok((await bob.call('cluster-status', {})).isRecovering),
      follow: ({ bob }) =>
        until(async () => assert.ok(!(await bob.call('cluster-status', {})).isRecovering)),
    },
    members: {
      says: 'A member is removed, leaves, and is added again.',
      change: async (scene) => {
        const { ann, last, all } = scene
        await until(() => ann.call('cluster-remove', { agent: last.id }))
        assert.ok(!(await hasPart(scene)))
        await until(() => last.ok('cluster', 'leave'))
        await last.call('cluster-start', { isNew: false, members: idsOf(all.slice(0, -1)) })
        await until(() => ann.call('cluster-add', { agent: last.id }))
        await until(async () => assert.ok((await values.read?.(last, scene))?.includes('first')))
      },
    },
    removal: {
      says: 'Removes the member, unless it leads or the others need it for a majority.',
      ends: 'cluster',
      give: ({ ann, all }) =>
        until(async () => {
          if ((await ann.call('cluster-status', {})).role === 'leader') return
          await Promise.any(all.map((one) => one.call('cluster-transfer', { agent: ann.id })))
          assert.fail('ann does not lead yet')
        }),
      hasPart,
    },
    end: { says: 'Leaves the cluster. The agent can found another.', anew },
  },
}

/** More members than may lie have to ask for a change. */
function agree({ ann, all }: Scene, ask: (member: Machine) => Promise<unknown>) {
  return Promise.all([ann, all[2] as Machine].map((member) => until(() => ask(member))))
}

const pbft: Use = {
  title: 'Cluster, PBFT',
  feature: 'cluster',
  play: { scene: 'mesh', begin: (scene) => found(scene, { tolerates: 'lies' }), ...values },
  duties: {
    restart: { says: 'Keeps its values.' },
    second,
    health: { says: 'Shows a lost quorum.', check: 'quorum' },
    backup,
    restore: {
      says: 'The member stays out until the others have removed it and added it again.',
      outcome: 'catches up',
      alone: ({ bob }) => assert.rejects(bob.call('cluster-status', {}), /in no cluster/),
      follow: async (scene, printed) => {
        const { bob, all } = scene
        const [remove, join, add] = ['remove', 'join', 'add'].map((word) =>
          advised(printed, new RegExp(`myelin cluster ${word}`)),
        ) as [string[], string[], string[]]
        await agree(scene, (member) => member.ok(...remove, bob.id))
        await until(() => bob.ok(...join, ...idsOf(all)))
        await agree(scene, (member) => member.ok(...add, bob.id))
      },
    },
    members: {
      says: 'Takes more members than may be faulty; one alone changes nothing.',
      change: async (scene) => {
        const { ann, bob } = scene
        await until(async () =>
          assert.deepEqual((await voters(ann)).toSorted(), idsOf(scene.all).sort()),
        )
        await agree(scene, (member) => member.call('cluster-remove', { agent: bob.id }))
        assert.ok(!(await voters(ann)).includes(bob.id))
      },
    },
    removal: {
      says: 'Lists the cluster, because one member cannot remove another.',
      lists: 'cluster',
      hasPart,
    },
    end: {
      says: 'Refuses while the others count on the member, and names the command that forces it.',
      refusal: /myelin cluster leave --force/,
      anew,
    },
  },
}

function kept(title: string, scene: Play['scene'], tool: string, open: () => Promise<Server>): Use {
  let server: Server
  const begin = (one: Scene) => found(one, { at: server.url })
  return {
    title: `Cluster in ${title}`,
    feature: 'cluster',
    play: {
      scene,
      skip: skipWithoutTool(tool as 'etcd'),
      begin,
      ...values,
      prepare: async ({ opened }) => {
        server = opened.use(await open())
      },
    },
    duties: {
      restart: { says: 'Connects again.' },
      second,
      health: {
        says: `Shows that ${title} does not answer.`,
        check: 'store',
        cause: async () => {
          await server.kill()
          return () => server.start()
        },
      },
      backup: { says: `Saves the address. Back up the values with the tools of ${title}.` },
      restore: {
        says: 'The agent reads the current values at once.',
        outcome: 'catches up',
        alone: (one) =>
          until(async () => assert.ok((await values.read?.(one.bob, one))?.includes('later'))),
      },
      members: {
        says: 'A member is removed and added again.',
        change: async (one) => {
          await one.ann.call('cluster-remove', { agent: one.last.id })
          assert.ok(!(await hasPart(one)))
          await one.ann.call('cluster-add', { agent: one.last.id })
        },
      },
      removal: {
        says: `Removes the member. Change the password of ${title}, too.`,
        ends: 'cluster',
        hasPart,
      },
      end: {
        says: 'Forgets the address, and leaves the values to the others.',
        anew: ({ ann, all }) =>
          ann.call('cluster-start', { isNew: true, members: idsOf(all), at: server.url }),
      },
    },
  }
}

export const uses: readonly Use[] = [
  raft,
  pbft,
  kept('etcd', 'first pair', 'etcd', etcdServer),
  kept('NATS', 'second pair', 'nats-server', natsServer),
]
