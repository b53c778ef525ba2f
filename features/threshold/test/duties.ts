// Members of an authority in the suite of duties (spec/duties.md). A word is a revocation.

import assert from 'node:assert/strict'
import {
  charterOf,
  entryFor,
  rootList,
  wordOf,
} from '@myelin/fixtures/certificates/threshold-samples'
import { type Machine, type Scene, type Use, until } from '@myelin/fixtures/duties'
import { done } from './operators.ts'

let founded = { authority: '', publicKey: '' }

async function found({ ann, bob, last }: Scene): Promise<void> {
  const { authority, request } = charterOf([ann.id, bob.id, last.id], 2)
  for (const member of [bob, last])
    await until(async () => {
      await ann.call('threshold-propose', { authority, request })
      await member.call('threshold-approve', { id: authority })
    })
  const key = await ann.call('threshold-generate', { authority, label: 'root-1' })
  assert.ok('publicKey' in key, JSON.stringify(key))
  founded = { authority, ...key }
}

async function read(at: Machine): Promise<string[]> {
  const news = await at.call('threshold-news', { authority: founded.authority, isFresh: false })
  return 'fault' in news ? [] : news.revocations.map(wordOf)
}

async function work(_at: Machine, word: string, { ann, bob, last }: Scene): Promise<void> {
  const words = new Set([...(await read(ann)), word])
  const list = await rootList(
    founded.publicKey,
    Array.from(words, (one) => entryFor(one)),
  )
  const signed = await ann.call('threshold-sign', { authority: founded.authority, ...list })
  assert.ok('signature' in signed, JSON.stringify(signed))
  for (const member of [bob, last]) assert.ok((await read(member)).includes(word))
}

export const uses: readonly Use[] = [
  {
    title: 'Members of an authority',
    feature: 'threshold',
    play: { scene: 'four', begin: found, work, read },
    duties: {
      restart: { says: 'Keeps its shares, approvals and revocations.' },
      second: {
        says: 'Commands use the running agent.',
        command: ['ca', 'members'],
        prints: /shares of +root-1/,
      },
      health: {
        says: 'Shows members that did not answer, or have sent a wrong share.',
        check: 'members',
        provoke: ({ ann }) => ann.call('threshold-status', {}),
      },
      backup: { says: 'Saves the shares, encrypted like the other keys of the home.' },
      restore: {
        says: 'Signs nothing until it has learned the later revocations. Its approvals are void.',
        outcome: 'catches up',
        alone: async ({ bob }) => assert.match(await bob.ok('ca', 'members'), /signs nothing/),
        follow: ({ bob }) =>
          until(async () => assert.doesNotMatch(await bob.ok('ca', 'members'), /signs nothing/)),
      },
      members: {
        says: '`myelin ca reshare` replaces, adds or removes members, and gives all new shares.',
        change: ({ ann, all }) => {
          const names = all.slice(1).map(({ name }) => name)
          return done(ann, all.slice(1), `ca reshare --members ${names.join()}`)
        },
      },
      removal: {
        says: 'Lists the authority, because the peer keeps its shares until `myelin ca reshare`.',
        lists: 'authority',
        hasPart: async ({ ann, last }) => {
          const { authority } = await ann.call('threshold-status', {})
          return authority?.members.some(({ agent }) => agent === last.id) === true
        },
      },
      end: {
        says: 'Deletes the shares here. The other members keep theirs.',
        anew: async (scene) => {
          for (const member of [scene.bob, scene.last]) await member.ok('end', 'threshold', '--yes')
          await found(scene)
        },
      },
    },
  },
]
