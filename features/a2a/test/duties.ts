// A2A in the suite of duties (spec/duties.md).

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { advised, type Machine, type Scene, type Use } from '@myelin/fixtures/duties'
import { patientMs } from '@myelin/testkit'

const headers = { 'a2a-version': '1.0', 'content-type': 'application/json' }
const inUse = /GATEWAY_TASKS.*another/
const servers = new Map<Machine, Promise<string>>()
const tokens = new Map<Machine, string>()

/** The server is a process beside the agent, and goes down with its machine. */
function serverAt(at: Machine, { ann, bob }: Scene): Promise<string> {
  const start = async () => {
    const peer = ['--peer', (at === ann ? bob : ann).name, '--type', 'echo']
    const server = at.start('a2a', 'serve', ...peer, '--port', '0')
    void server.exit.then(() => servers.delete(at))
    return /http:\/\/[^/]+/.exec(await server.line(/^listening:/))?.[0] ?? ''
  }
  const url = servers.get(at) ?? start()
  servers.set(at, url)
  return url
}

async function ask(at: Machine, scene: Scene, path: string, body?: object): Promise<unknown> {
  const response = await fetch(`${await serverAt(at, scene)}${path}`, {
    headers: { ...headers, authorization: `Bearer ${tokens.get(at)}` },
    signal: AbortSignal.timeout(patientMs(10_000)),
    ...(body && { method: 'POST', body: JSON.stringify(body) }),
  })
  assert.ok(response.ok, `the server answers ${response.status}`)
  return await response.json()
}

async function work(at: Machine, text: string, scene: Scene): Promise<void> {
  const message = {
    messageId: crypto.randomUUID(),
    contextId: text,
    role: 'ROLE_USER',
    parts: [{ text }],
  }
  assert.match(
    JSON.stringify(await ask(at, scene, '/message:send', { message })),
    /TASK_STATE_COMPLETED/,
  )
}

async function read(at: Machine, scene: Scene): Promise<readonly string[]> {
  const { tasks = [] } = (await ask(at, scene, '/tasks')) as { tasks?: { contextId: string }[] }
  return tasks.map(({ contextId }) => contextId)
}

async function issue(at: Machine): Promise<void> {
  tokens.set(at, (await at.ok('a2a', 'token', 'planner')).trim())
}

export const uses: readonly Use[] = [
  {
    title: 'A2A',
    feature: 'a2a',
    play: {
      scene: 'second pair',
      begin: ({ ann, bob }) => Promise.all([ann, bob].map(issue)),
      work,
      read,
    },
    duties: {
      restart: { says: 'Keeps its tasks and tokens.' },
      second: {
        says: 'A second server is refused.',
        command: ['a2a', 'token', 'other'],
        prints: /\w/,
        program: async ({ ann }) => {
          await using second = ann.start('a2a', 'serve', '--peer', 'bob', '--port', '0')
          await second.line(/^listening:/)
        },
        refusal: inUse,
      },
      health: {
        says: 'Shows whether the server runs. Warns of open tasks without it, and of files that cannot be read.',
        check: 'tokens',
        cause: async ({ ann }) => {
          const path = join(ann.home, 'a2a-tokens.json')
          const whole = readFileSync(path)
          writeFileSync(path, whole.subarray(0, 10))
          return () => writeFileSync(path, whole)
        },
      },
      backup: { says: 'Saves the tasks and the tokens.' },
      restore: {
        says: 'Keeps the saved tasks. Tokens are void until you give out new ones.',
        outcome: 'goes on',
        alone: (scene) => assert.rejects(read(scene.bob, scene), /401/),
        follow: async ({ bob }, printed) => {
          tokens.set(bob, (await bob.ok(...advised(printed, /myelin a2a token/), 'planner')).trim())
        },
      },
      members: {
        says: 'The token of a client is revoked and issued anew.',
        change: async (scene) => {
          await scene.ann.ok('a2a', 'token', 'planner', '--revoke')
          await assert.rejects(read(scene.ann, scene), /401/)
          await issue(scene.ann)
          await read(scene.ann, scene)
        },
      },
      removal: {
        says: 'No request reaches the peer any more.',
        hasPart: (scene) =>
          work(scene.ann, 'removed', scene).then(
            () => true,
            () => false,
          ),
      },
      end: {
        says: 'Refuses while its server runs, and deletes the tasks and the tokens after that.',
        refusal: inUse,
        follow: async ({ ann }) => {
          await ann.restart()
          await ann.ok('end', 'a2a', '--yes')
        },
        anew: async (scene) => {
          await issue(scene.ann)
          assert.deepEqual(await read(scene.ann, scene), [])
        },
      },
    },
  },
]
