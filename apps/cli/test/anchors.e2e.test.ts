// Anchors against the real Rekor, with OpenSSL as the time authority.

import assert from 'node:assert/strict'
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { createAgent } from '@myelin/node'
import { anchorCheckpoint } from '@myelin/node/audit'
import { eventually, toolsFolder, verifies } from '@myelin/testkit'
import { serve, skipWithoutServices as skip, startServices } from './anchor-services.ts'

test('a rolled-back or rewritten log fails against Rekor', { skip, tags: ['slow'] }, async () => {
  verifies('R204')
  await using opened = new AsyncDisposableStack()
  const { cwd, at, openssl, url, tsa, tiles } = await startServices(opened)
  const grow = async () =>
    (await createAgent({ home: at('home'), audit: { mode: 'required' } })).close()
  const audit = (line: string) =>
    runMyelin(`audit ${line} --home home --rekor ${url} --timestamp-root root.pem`.split(' '), {
      cwd,
    })
  const verify = async (says: RegExp, code: number, key = 'rekor.pem') => {
    const run = await audit(`verify --anchored --rekor-tiles ${tiles.url} --rekor-key ${key}`)
    assert.match(run.stdout + run.stderr, says)
    assert.equal(run.code, code)
  }
  await grow()
  cpSync(at('home/audit'), at('earlier'), { recursive: true })
  await grow()
  const made = await audit(`anchor --rekor-key rekor.pem --timestamp ${tsa.url} --output a`)
  assert.equal(made.code, 0, made.stderr)
  assert.match(String(openssl('ts -verify -data a.checkpoint -in a.tsr -CAfile root.pem')), /OK/)
  await verify(/^anchored: up to size 2, as entry 0 of Rekor, at 2/m, 0)
  await verify(/rekor_signature/, 1, 'other.pem')
  const other = `--home home --rekor ${url} --timestamp-root other-root.pem`
  const untrusting = (line: string) => runMyelin(`audit ${line} ${other}`.split(' '), { cwd })
  assert.match((await untrusting(`anchor --timestamp ${tsa.url}`)).stderr, /timestamp_untrusted/)
  const untimed = await untrusting(`verify --anchored --rekor-tiles ${tiles.url}`)
  assert.match(untimed.stdout, /^NOT ANCHORED: no anchor has a time stamp/m)
  assert.equal(untimed.code, 1)
  rmSync(at('home/audit'), { recursive: true })
  cpSync(at('earlier'), at('home/audit'), { recursive: true })
  await verify(/DAMAGED: entry 1 and all entries after it were cut off/, 1)
  await grow()
  await verify(/DAMAGED: .*two histories/, 1)
  rmSync(at('home/audit'), { recursive: true })
  await grow()
  await verify(/has also anchored the log/, 1)

  const note = readFileSync(at('a.checkpoint'), 'utf8')
  const stamp = readFileSync(at('a.tsr'))
  for (const [fault, body] of [
    ['timestamp_mismatch', stamp],
    ['timestamp_malformed', stamp.subarray(0, -1)],
    ['timestamp_oversize', Buffer.alloc(20_000)],
    ['rekor_malformed', '{"inclusionProof":'],
    ['rekor_oversize', Buffer.alloc(300_000)],
    ['rekor_timeout', undefined],
  ] as const) {
    using liar = await serve((_request, response) => body && response.end(body))
    const url = `${liar.url}/SECRET`
    const rekor = { url, timeoutMs: body ? undefined : 100 }
    const timestampUrl = fault.startsWith('timestamp') ? url : undefined
    const message = new RegExp(`^${fault}: (?!.*SECRET)`)
    await assert.rejects(anchorCheckpoint(note, { rekor, timestampUrl }), { message })
  }
})

const fipsFile = join(toolsFolder(), 'fips', 'fips.cnf')

/** An agent that anchors each second, and the commands of its user. */
async function anchoringAgent(opened: AsyncDisposableStack, isFips = false) {
  const { cwd, at, url, tsa, tiles } = await startServices(opened)
  const environment = {
    HOME: cwd,
    MYELIN_PASSPHRASE: 'a long passphrase',
    ...(isFips && { NODE_OPTIONS: `--enable-fips --openssl-config=${fipsFile}` }),
    MYELIN_AUDIT__MODE: 'required',
    MYELIN_AUDIT__REKOR_URL: url,
    MYELIN_AUDIT__REKOR_KEY_FILE: 'rekor.pem',
    MYELIN_AUDIT__TIMESTAMP_URL: tsa.url,
    MYELIN_AUDIT__TIMESTAMP_ROOT_FILE: 'root.pem',
    MYELIN_AUDIT__ANCHOR_INTERVAL_MS: '1000',
  }
  const says = async (line: string, pattern: RegExp, code?: number) => {
    const run = await runMyelin(line.split(' '), { cwd, environment })
    assert.match(run.stdout + run.stderr, pattern)
    if (code !== undefined) assert.equal(run.code, code, run.stdout + run.stderr)
    return run.stdout
  }
  await says(`init lab --listen /ip4/127.0.0.1/tcp/0${isFips ? ' --fips' : ''}`, /lab/, 0)
  const verify = `audit verify --anchored --rekor ${url} --rekor-tiles ${tiles.url} --rekor-key rekor.pem --timestamp-root root.pem`
  return { at, says, verify, up: () => startMyelin(['up'], { cwd, environment }) }
}

test('a running agent anchors, and says when it fails or is overdue', {
  skip,
  tags: ['slow'],
}, async () => {
  verifies('R204')
  await using opened = new AsyncDisposableStack()
  const { at, says, verify, up } = await anchoringAgent(opened)
  const stateFile = at('.myelin/audit-anchor')
  const state = () => JSON.parse(readFileSync(stateFile, 'utf8'))
  {
    await using agent = up()
    await agent.line(/audit-anchored/)
    const { coveredMs } = await eventually(() => state().index === 0 && state())
    await eventually(() => state().coveredMs > coveredMs + 1500)
    assert.equal(state().index, 0, 'a log that has not grown gets no further anchor')
  }
  await says(verify, /^anchored: up to size 1, as entry 0 of Rekor, at 2/m, 0)

  // An hour has passed, and the time authority has a root that the agent does not trust.
  writeFileSync(stateFile, JSON.stringify({ ...state(), coveredMs: Date.now() - 3_600_000 }))
  await says('lint', /^(?!.*anchor-overdue)/s, 0)
  const root = readFileSync(at('root.pem'))
  cpSync(at('other-root.pem'), at('root.pem'))
  {
    await using agent = up()
    await agent.line(/audit-anchor-failed.*timestamp_untrusted/)
    await says('doctor', /overdue: entry 0 of Rekor covers 1 of.*anchoring fails.*untrusted/s)
    await says('lint', /anchor-overdue/, 1)
  }
  await says('doctor', /an anchor is overdue/)
  await says('lint', /anchor-overdue/, 1)
  const noted = state()
  writeFileSync(stateFile, JSON.stringify({ ...noted, size: 9 }))
  await says('lint', /the log was cut off/, 1)
  writeFileSync(stateFile, JSON.stringify(noted))
  await using agent = up()
  await agent.line(/audit-anchor-failed/)
  writeFileSync(at('root.pem'), root)
  await agent.line(/audit-anchored/)
  await says('doctor', /^(?!.*(?:overdue|anchoring fails)).*entry 1 of Rekor covers 3 of/s)
})

test('after a restore, the earlier log has to be named', { skip, tags: ['slow'] }, async () => {
  await using opened = new AsyncDisposableStack()
  const { at, says, verify, up } = await anchoringAgent(opened)
  const anchor = async () => {
    await using agent = up()
    await agent.line(/audit-anchored/)
  }
  await anchor()
  await says('backup lab.backup', /lab.backup/, 0)
  rmSync(at('.myelin'), { recursive: true })
  await says('restore lab.backup', /./, 0)
  await anchor()
  const printed = await says(verify, /has also anchored the log/, 1)
  const [, earlier] = /anchored the log (\S+);/.exec(printed) ?? []
  await says(`${verify} --other-log ${earlier}`, /^anchored: .* as entry 1 of Rekor/m, 0)
})

const withProvider = skip || (!existsSync(fipsFile) && 'the FIPS provider is not installed')

test('an agent anchors in FIPS mode', { skip: withProvider, tags: ['slow'] }, async () => {
  await using opened = new AsyncDisposableStack()
  const { says, verify, up } = await anchoringAgent(opened, true)
  await using agent = up()
  assert.match(await agent.line(/audit-anchor/), /audit-anchored/)
  await says(verify, /^anchored: up to size 1, as entry 0 of Rekor, at 2/m, 0)
})
