// What anybody does first with the installed package: a program in JavaScript and in strict TypeScript, mail, a group, and the
// command.

import assert from 'node:assert/strict'
import { rmSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join, resolve } from 'node:path'
import { runTool } from '@myelin/testkit'

const compiler = resolve(import.meta.dirname, '../../../node_modules/.bin/tsc')

/** With the audit log required, whose thread has to find its file. */
const program = `
import { createAgent } from 'myelin'
import { createAgent as createPageAgent } from 'myelin/browser'
import { aeadCompliance } from 'myelin/compliance'
import { aes256Gcm } from 'myelin/crypto'
import { embed } from 'myelin/embedded'
import { parseAgentId } from 'myelin/identity'

const listen = ['/ip4/127.0.0.1/tcp/0']
await using alice = await createAgent({ home: 'alice', listen, audit: { mode: 'required' } })
await using bob = await createAgent({ name: 'bob', home: 'bob', listen })
alice.handle('echo', ({ payload }) => payload)
await bob.join(await alice.issueJoinToken())
const answer = await bob.request(alice.id, 'echo', new Uint8Array([1, 2, 3]))
console.log(parseAgentId(alice.id).ok, String(answer.payload))

const receipt = await bob.send(alice.id, 'data', new Uint8Array([4]), { receipt: 'stored' })
console.log(receipt.level)

const group = await alice.group.create('night-shift')
await group.invite(bob.id)
for (;;) {
  const [invitation] = await bob.group.invitations()
  if (invitation !== undefined) {
    await bob.group.join(invitation.group)
    break
  }
  await new Promise((later) => setTimeout(later, 20))
}
let running = 0
aeadCompliance(aes256Gcm, {
  test: (_, body) => {
    running += 1
    return body().then(() => (running -= 1))
  },
})
while (running > 0) await new Promise((later) => setTimeout(later, 20))
const hostless = await embed(JSON.parse('{}')).catch((error) => error.code)
if (hostless !== 'EMBEDDED_HOST') throw new Error(String(hostless))
console.log("joined", typeof createPageAgent)
`
const strictSettings = {
  compilerOptions: { strict: true, skipLibCheck: false, module: 'nodenext', noEmit: true },
  files: ['program.ts'],
}
const swarm = ['swarm', '--agents', '1', '--rounds', '1', '--examples', '200', '--json']

/** Throws where something does not do what it should. `node` is the program that runs all of it. */
export async function tryPackage(folder: string, node = process.execPath): Promise<void> {
  const environment = { PATH: [dirname(node), process.env.PATH].join(delimiter) }
  const run = async (name: string, ...words: string[]) => {
    const { code, stdout, stderr } = await runTool(name, words, { cwd: folder, environment })
    assert.equal(code, 0, `${name} ${words.join(' ')}\n${stdout}${stderr}`)
    return stdout
  }
  for (const home of ['alice', 'bob', '.myelin', 'myelin.toml'])
    rmSync(join(folder, home), { recursive: true, force: true })
  for (const name of ['program.js', 'program.ts']) writeFileSync(join(folder, name), program)
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(strictSettings))
  const myelin = join(folder, 'node_modules/.bin/myelin')
  const [answer, version, home, trained] = await Promise.all([
    run(node, 'program.js'),
    run('npx', '--no', '--', 'myelin', 'version'),
    run(myelin, 'init'),
    run(myelin, ...swarm),
    node === process.execPath && run(compiler, '-p', '.'),
  ])
  assert.equal(answer, 'true 1,2,3\nstored\njoined function\n')
  assert.match(version, /^myelin +\d+\.\d+\.\d+\nnode +\d+/)
  assert.match(home, /^agent +12D3Koo/)
  assert.equal(JSON.parse(trained).rounds.length, 1)
}
