// Runs the example in which three agents train adapters for distilgpt2, over the office link of the link matrix. Fails
// unless the loss on held-out texts falls, and the saved adapters have that loss. It needs Linux with ip, unshare and /dev/net/tun.
//
//   npm run lab -- language-model

import assert from 'node:assert/strict'
import { execFile, execFileSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { links } from '@myelin/fixtures/transfers/links'
import { environment } from '../../sdks/compliance/environment.ts'
import { kernelNetworks } from '../networks/links/kernel-network.ts'
import { ownNetwork } from '../own-network.ts'
import { pythonWithTransformers } from './science-python.ts'

const rounds = 2
/** The adapters have 147,456 weights. */
const adapterBytes = 4 * 147_456
const root = join(import.meta.dirname, '../..')
const example = join(root, 'examples/language-model')
const env = {
  ...process.env,
  ...environment,
  PYTHONPATH: `${join(root, 'sdks/python/src')}:${example}`,
  PYTHONDONTWRITEBYTECODE: '1',
}
const [python] = process.argv.slice(2)

if (python === undefined) prepare()
else {
  await trainOverLink(python)
  // The link lasts as long as the process.
  process.exit(0)
}

/** Downloads need the network of the machine. */
function prepare(): void {
  const python = pythonWithTransformers()
  execFileSync(python, ['-c', 'import bakery; bakery.new_model()'], { env, stdio: 'inherit' })
  const [unshare, ...words] = [...ownNetwork, process.execPath, ...process.execArgv]
  execFileSync(unshare!, [...words, import.meta.filename, python], { stdio: 'inherit' })
}

async function trainOverLink(python: string): Promise<void> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-adapters-'))
  const [network] = kernelNetworks([links.office])
  const words = [join(example, 'train.py'), `${rounds}`, `/ip4/${network!.subnet}.2/tcp/4001`]
  const own = { HF_HUB_OFFLINE: '1', MYELIN_SESSION__SHARED_MEMORY: 'false' }
  const { stdout } = await promisify(execFile)(python, words, {
    cwd: folder.path,
    env: { ...env, ...own, XDG_DATA_HOME: folder.path },
    timeout: 20 * 60_000,
  })
  console.log(`${stdout}${(network!.bytes / 1e6).toFixed(1)} MB have crossed the link`)
  const losses = [...stdout.matchAll(/^round \d: loss (\S+)/gm)].map(([, loss]) => Number(loss))
  assert.equal(losses.length, rounds + 1)
  assert.ok(Math.min(...losses) < losses[0]! - 0.3)
  const saved = Number(/^saved: loss (\S+)$/m.exec(stdout)?.[1])
  assert.ok(Math.abs(saved - Math.min(...losses)) <= 0.002)
  assert.ok(network!.bytes > 3 * 2 * rounds * 0.5 * adapterBytes)
}
