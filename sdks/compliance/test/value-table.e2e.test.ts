// One table of values goes through every kind of call, between every pair of clients.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { attachAgent, createAgent, openDoor } from '@myelin/node'
import { jsonType } from '@myelin/wire'
import { missingTools } from '../compliance.ts'
import { Driver } from '../driver.ts'
import { type Client, openClient, type TableAgent } from '../values/client.ts'
import { programs } from '../values/programs.ts'
import { type Family, type Language, type Row, table } from '../values/table.ts'

interface Party extends Client {
  readonly name: string
  readonly language: Language
}

const families = {
  send: 'message',
  request: 'message',
  mail: 'message',
  publish: 'message',
  job: 'job',
  step: 'job',
  vault: 'vault',
  cluster: 'cluster',
} as const satisfies Record<string, Family>

type Kind = keyof typeof families

/** The others have no steps, and their payloads are bytes that the program encodes. */
const encodesPayloads: readonly Language[] = ['typescript', 'python']

test('a value arrives equal, or its sender is refused with its path', {
  tags: ['slow'],
}, async (t) => {
  await using opened = new AsyncDisposableStack()
  const { path: folder } = opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-')))
  const [near, far] = [
    opened.use(await createAgent({ home: join(folder, 'near') })),
    opened.use(await createAgent({ home: join(folder, 'far'), listen: ['/ip4/127.0.0.1/tcp/0'] })),
  ]
  await near.join(await far.invite({ roles: ['member'] }), { roles: ['member'] })
  await near.cluster.start([near.id])
  const sockets = ['near', 'far'].map((name) => join(folder, `${name}.sock`))
  const attached: TableAgent[] = []
  for (const [at, agent] of [near, far].entries()) {
    await opened.use(openDoor(agent)).listen(sockets[at] as string)
    attached.push(opened.use(await attachAgent({ socket: sockets[at] as string })) as never)
  }
  for (const name of ['typescript', 'attached', ...Object.keys(programs)])
    for (const agent of [near, attached[0]]) agent?.types.register(jsonType({ name }))

  const parties: Party[] = [
    {
      name: 'typescript',
      language: 'typescript',
      ...(await openClient('typescript', [near, far])),
    },
    {
      name: 'attached',
      language: 'typescript',
      ...(await openClient('attached', attached as never)),
    },
  ]
  for (const [name, { needs, build }] of Object.entries(programs))
    await t.test(`the client in ${name} starts`, { skip: missingTools(needs) }, async () => {
      mkdirSync(join(folder, name))
      const driver = opened.use(new Driver([...(await build(join(folder, name))), ...sockets], {}))
      const party = { name, language: name as Language, run: (line: string) => driver.run(line) }
      assert.equal(await party.run(`vault-set ${name} nothing nothing`), 'ok')
      parties.push(party)
    })

  for (const kind of Object.keys(families) as Kind[])
    for (const from of parties.filter(
      (one) => applies(kind, 'bytes', one, one) || families[kind] === 'message',
    ))
      await t.test(`${kind} from ${from.name}`, async () => {
        const faults: string[] = []
        for (const [name, row] of Object.entries(table))
          for (const to of parties.filter((to) => applies(kind, name, from, to))) {
            const said = await pass(kind, [name, row], from, to)
            const isRight = row.refusedBy?.includes(families[kind])
              ? said.length === 1 && /^refused .*\bfield(?:\[0\]|\/0)/.test(said[0] as string)
              : said.every((one) => one === `equal ${row.becomes ?? name}`)
            if (!isRight) faults.push(`${name} to ${to.name}: ${said.join(', ')}`)
          }
        assert.deepEqual(faults, [])
      })
})

function applies(kind: Kind, name: string, from: Party, to: Party): boolean {
  const row = table[name] as Row
  const family = families[kind]
  const departs = [kind, `${from.language} ${family}`, `${to.language} ${family}`]
  if (!(from.language in row) || departs.some((one) => row.except?.includes(one))) return false
  // Clusters hold bytes. Only an agent of the program's own takes other values.
  if (kind === 'cluster' && name !== 'bytes') return from === to && from.name === 'typescript'
  if (kind === 'step') return from === to && encodesPayloads.includes(from.language)
  if (!row.refusedBy?.includes(family)) return to.language in (table[row.becomes ?? name] as Row)
  return from === to && (family !== 'message' || encodesPayloads.includes(from.language))
}

/** Resolves with the refusal, or with the verdicts of those who have got the value. */
async function pass(
  kind: Kind,
  [name, row]: [string, Row],
  from: Party,
  to: Party,
): Promise<string[]> {
  const isStore = kind === 'vault' || kind === 'cluster'
  const sent = await from.run(
    `${kind}${isStore ? '-set' : ''} ${to.name} ${name} ${row.becomes ?? name}`,
  )
  if (kind === 'step' || sent.startsWith('refused')) return [sent]
  const got = await to.run(isStore ? `${kind}-get ${to.name}` : 'next')
  return sent === 'ok' ? [got] : [got, sent]
}
