// The example of deploy/ with real processes on machines that exist only here: outside, the balancer between outside and
// inside, an agent inside, and the authority with its keys on a token behind that. Takes long because of its processes.

import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { after, test } from 'node:test'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import {
  answering,
  type Machine,
  Networks,
  skipWithoutNamespaces,
} from '@myelin/fixtures/networks/namespaces'
import { runTool, skipWithoutTool, verifies } from '@myelin/testkit'
import { runCli } from '../src/cli.ts'

const skip = skipWithoutNamespaces || skipWithoutTool('haproxy') || skipWithoutTool('softhsm2-util')
const folder = mkdtempSync(join(tmpdir(), 'myelin-zones-'))
after(() => rmSync(folder, { recursive: true }))

const deploy = resolve(import.meta.dirname, '../../../deploy')
const path = (name: string) => join(folder, name)
const hosts = {
  outside: '10.31.1.9',
  balancer: { dmz: '10.31.1.2', internal: '10.31.2.2' },
  agent: { internal: '10.31.2.10', secure: '10.31.3.10' },
  authority: '10.31.3.2',
} as const

const token = '--set keys.provider=pkcs11 --set keys.modulePath=/usr/lib/softhsm/libsofthsm2.so'

/** A command that needs files and sockets of files alone; in this process, for there are many. */
async function myelin(line: string) {
  const written: string[] = []
  const stdout = { write: (content: string | Uint8Array) => written.push(String(content)) }
  const signal = () => new AbortController().signal
  const code = await runCli(line.split(' '), {
    stdout,
    stderr: stdout,
    environment: { MYELIN_PIN: '1234' },
    signal,
  })
  assert.equal(code, 0, `myelin ${line}\n${written.join('')}`)
  return written.join('')
}

const nodeWords = (line: string) => [...commandWords, ...line.split(' ')]

/** A command on one of the machines. */
const on = (machine: Machine, line: string, input = '') =>
  machine.run(commandProgram, nodeWords(line), input, { cwd: folder })

async function lineOf({ stdout, stderr }: ChildProcess, pattern: RegExp): Promise<string> {
  const lines: string[] = []
  stderr?.on('data', (chunk) => lines.push(String(chunk)))
  for await (const line of createInterface({ input: stdout as NodeJS.ReadableStream })) {
    lines.push(line)
    if (pattern.test(line)) return line
  }
  throw new Error(`it ended without ${pattern}:\n${lines.join('\n')}`)
}

test('agents inside enrol at the authority, outside reaches them by the balancer and nothing else', {
  tags: ['slow'],
  skip,
}, async () => {
  verifies('R186')
  await using networks = new Networks('dmz', 'internal', 'secure')
  const outside = networks.machine('outside', { dmz: hosts.outside })
  const balancer = networks.machine('balancer', hosts.balancer)
  const agent = networks.machine('agent', hosts.agent)
  const authority = networks.machine('authority', { secure: hosts.authority })

  // The secure zone: the keys are made on the token, and only it signs.
  mkdirSync(path('tokens'))
  writeFileSync(path('softhsm2.conf'), `directories.tokendir = ${path('tokens')}\n`)
  // The token's library and its opener look there, in this process and in those of the authority's machine.
  process.env.SOFTHSM2_CONF = path('softhsm2.conf')
  process.env.MYELIN_PIN = '1234'
  const words = ['--init-token', '--free', '--label', 'ca', '--pin', '1234', '--so-pin', '5678']
  await runTool('softhsm2-util', words)
  const ca = `--ca ${path('ca')}`
  await myelin(`ca init ${ca} --url http://${hosts.authority} ${token}`)
  await myelin(`ca intermediate europe ${ca}`)
  await myelin(`ca issue edge ${ca} --profile server --host ${hosts.balancer.dmz} --out ${folder}`)
  const at = `--at https://${hosts.authority}`
  const invitation = await myelin(`ca token agent-1 ${ca} ${at} --can all`)
  const joinToken = /myelin-ca-\S+/.exec(invitation)?.[0]
  const serve = `ca serve ${ca} --http 0.0.0.0:80 --https 0.0.0.0:443 --host ${hosts.authority}`
  await lineOf(authority.start(commandProgram, nodeWords(serve)), /enrolment/)

  // Inside: the agent gets its certificate and opens its doors.
  await myelin(`init --home ${path('agent')} --name agent-1 --config ${path('agent.toml')}`)
  const doors = '--set certificates.admission=accept --set nnp.listen=/ip4/0.0.0.0/tcp/8443/tls'
  // The balancer calls, and says for whom: that one alone is let in.
  const callers = `--set access.balancers=${hosts.balancer.internal} --set access.allow=${hosts.outside}`
  const home = `--home ${path('agent')} ${doors} ${callers}`
  assert.match(on(agent, `enrol - ${home}`, joinToken), /has a certificate as .*agent-1/)
  const up = `up --json --name agent-1 ${home} --listen /ip4/0.0.0.0/tcp/8080/ws`
  await lineOf(agent.start(commandProgram, nodeWords(up)), /"event":"ready"/)

  // Between: the balancer of the example, as it stands.
  const edge = ['edge.key', 'edge.pem'].map((name) => readFileSync(path(name), 'utf8'))
  writeFileSync(path('balancer.pem'), edge.join(''))
  balancer.start('haproxy', ['-db', '-f', join(deploy, 'haproxy.cfg')], {
    env: {
      ...process.env,
      MYELIN_EDGE_PEM: path('balancer.pem'),
      MYELIN_AGENT_1: hosts.agent.internal,
      MYELIN_AGENT_2: '10.31.2.11',
      MYELIN_SEND_PROXY: '1',
    },
  })

  // Who reaches whom. A way through the agent is asked for and not given.
  assert.deepEqual(answering(agent, hosts.authority, [80, 443]), [80, 443])
  for (const machine of [outside, balancer]) {
    const next = machine === outside ? hosts.balancer.dmz : hosts.agent.internal
    const way = ['10.31.3.0/24', 'via', next]
    machine.run('ip', ['route', 'add', ...way])
    assert.deepEqual(answering(machine, hosts.authority, [80, 443]), [])
    machine.run('ip', ['route', 'del', ...way])
  }

  // Outside: a session through the balancer, which ends TLS and sees nothing of what is inside.
  const address = `/ip4/${hosts.balancer.dmz}/tcp/8444/tls/ws`
  const invited = await myelin(`invite --json --home ${path('agent')} --address ${address}`)
  await myelin(`init --home ${path('guest')} --name guest --config ${path('guest.toml')}`)
  const guest = `--home ${path('guest')} --set tls.caFile=${path('ca/root.pem')}`
  on(outside, `join - ${guest}`, (JSON.parse(invited) as { token: string }).token)
  assert.match(on(outside, `request agent-1 echo hello ${guest}`), /hello/)

  // The neural network protocol passes the balancer with the certificate of the agent.
  const shown = outside.run('sh', [
    '-c',
    `openssl s_client -connect ${hosts.balancer.dmz}:8443 </dev/null 2>/dev/null | grep subject`,
  ])
  assert.match(shown, /agent-1/)
})
