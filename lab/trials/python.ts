// How long it takes from a Python without Node.js to an agent that talks: the wheel is installed, its agent joins one in
// TypeScript, asks it something, and gets the mail that came while it was away.
//
//   npm run lab -- python     needs micromamba, for a Python with nothing beside it; ends with 1 after more than a minute

import assert from 'node:assert/strict'
import { execFile, execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createAgent } from '@myelin/node'
import { fromConda } from '../../scripts/programs/versions.ts'
import { layProgram } from '../../scripts/release/program.ts'
import { ownTarget, workFolder } from '../../scripts/release/targets.ts'
import { makeWheel } from '../../scripts/release/wheel.ts'

const limitS = 60
const example = `
import asyncio, sys
import myelin

async def main(token):
    async with myelin.Agent("./worker", name="worker") as worker:
        if token:
            asked = await worker.join(token)
            answer = await worker.request(asked["agent"], "json", {"numbers": [1, 2, 3]})
            print(answer.value)
        else:
            mail = await (await worker.inbox()).next(timeout=30)
            print(mail.text)
            await mail.ack()

asyncio.run(main(sys.argv[1]))
`

const folder = mkdtempSync(join(tmpdir(), 'myelin-python-'))
try {
  const { name, bytes } = makeWheel(ownTarget(), await layProgram(join(workFolder, 'program')))
  writeFileSync(join(folder, name), bytes)
  writeFileSync(join(folder, 'example.py'), example)
  const image = join(folder, 'image')
  const words = ['create', '-y', '-q', '-p', image, '-c', 'conda-forge', fromConda('python'), 'pip']
  execFileSync('micromamba', words, { stdio: ['ignore', 'ignore', 'inherit'] })
  assert.ok(!existsSync(join(image, 'bin/node')), 'the image has Node.js')
  const run = async (...all: string[]) => {
    const env = { PATH: join(image, 'bin'), HOME: folder }
    const options = { cwd: folder, env, timeout: 2 * limitS * 1000 }
    return (await promisify(execFile)(join(image, 'bin/python'), all, options)).stdout.trim()
  }

  await using agent = await createAgent({ name: 'office', listen: ['/ip4/127.0.0.1/tcp/0'] })
  agent.handle<{ numbers: number[] }>('json', ({ payload }) =>
    payload.numbers.reduce((sum, number) => sum + number, 0),
  )
  const startMs = performance.now()
  await run('-m', 'pip', 'install', '--quiet', '--no-index', name)
  const installedMs = performance.now()
  assert.equal(await run('example.py', await agent.invite()), '6')
  const worker = agent.trust.list()[0]?.agent ?? ''
  const welcome = new TextEncoder().encode('welcome back')
  // It waits here until the worker comes back.
  await agent.mail.send(worker, 'data', welcome, { receipt: 'none' })
  assert.equal(await run('example.py', ''), 'welcome back')
  const [install, all] = [installedMs - startMs, performance.now() - startMs]
  const seconds = (ms: number) => `${(ms / 1000).toFixed(1)} s`
  console.log(
    `${seconds(all)} from the wheel to the mail, of which ${seconds(install)} to install it`,
  )
  process.exitCode = all > limitS * 1000 ? 1 : 0
} finally {
  rmSync(folder, { recursive: true, force: true })
}
