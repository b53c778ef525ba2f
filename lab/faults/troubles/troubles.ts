// The troubles: how each is planted, which line of the health report shows it, and how its advice is followed.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeUntilFull } from '@myelin/fixtures/agents/small-disk'
import { altNames, day, make } from '@myelin/fixtures/certificates/certificate-maker'
import { MemoryKey } from '@myelin/identity'
import { encodePem } from '@myelin/identity/x509'
import { connectControl, createAgent } from '@myelin/node'
import { type Daemon, type Scene, until } from './scene.ts'
import { allWell, type Check } from './views.ts'

export interface Trouble {
  readonly line: Check
  /** The advice that `mend` follows. */
  readonly advice: RegExp
  prepare(scene: Scene): Promise<{
    readonly watched: Daemon
    plant(): Promise<unknown>
    /** `runPrinted` runs the first command in the advice as it stands there, and returns its output. */
    mend(runPrinted: () => Promise<string>): Promise<unknown>
  }>
}

export const troubles: Readonly<Record<string, Trouble>> = {
  'no-quorum': {
    line: { about: 'cluster', check: 'quorum' },
    advice: /^start the missing members/,
    prepare: async (scene) => {
      const [ann, leader, cem] = await startCluster(scene)
      const followers = [ann, cem]
      return {
        watched: leader,
        plant: () => Promise.all(followers.map((one) => one.kill())),
        mend: async (runPrinted) => {
          await runPrinted()
          for (const one of followers) await one.start()
          await until(() => leader.run('cluster', 'put', 'mended', '1'))
        },
      }
    },
  },
  'member-behind': {
    line: { about: 'cluster', check: 'lag' },
    advice: /check its disk/,
    prepare: async (scene) => {
      const disk = diskOf(scene, 'ann')
      const [ann, bob] = await startCluster(scene)
      return {
        watched: bob,
        plant: async () => {
          disk.fill()
          await using control = await connectControl(bob.home)
          // The first ones use up the room that the log has set aside.
          for (let i = 0; i < 1300; i += 1)
            await control.call('cluster-put', {
              key: 'k',
              value: new Uint8Array(i < 100 ? 6000 : 3),
            })
        },
        mend: async () => {
          assert.match((await ann.try('status')).stdout, /restart the\s+agent/)
          disk.free()
          await ann.kill()
          await ann.start()
          await allWell(ann)
        },
      }
    },
  },
  'full-disk': {
    line: { about: 'disk', check: 'room' },
    advice: /^free some space/,
    prepare: async (scene) => {
      const disk = diskOf(scene, 'ann')
      const [ann] = await scene.swarm(['ann', 'bob'])
      return {
        watched: ann,
        plant: async () => {
          disk.fill()
          await ann.try(...mail, 'stored')
        },
        mend: async () => {
          disk.free()
          await until(() => ann.run(...mail, 'stored'))
        },
      }
    },
  },
  certificate: {
    line: { about: 'certificate', check: 'expiry' },
    advice: /^put a renewed certificate into certificates.chainFile, then run: myelin/,
    prepare: async (scene) => {
      const { file, write } = certificateFiles(scene)
      await write(80)
      const ann = await scene.start('ann', [`certificates.chainFile = "${file}"`])
      return {
        watched: ann,
        plant: () => write(2).then(() => ann.run('config', 'reload')),
        mend: (runPrinted) => write(80).then(runPrinted),
      }
    },
  },
  'vault-not-synced': {
    line: { about: 'vault', check: 'sync' },
    advice: /open one with: myelin/,
    prepare: async (scene) => {
      const [ann, bob] = await scene.swarm(['ann', 'bob'])
      await ann.run('vault', 'create', 'plan')
      await ann.run('vault', 'set', 'plan', 'task', 'write')
      return {
        watched: bob,
        plant: async () => {
          await ann.run('vault', 'share', 'plan', 'bob')
          await until(async () => assert.match(await bob.run('vault', 'list'), /plan/))
          await ann.kill()
          await bob.try('vault', 'join', 'plan', '--from', 'ann')
        },
        mend: async (runPrinted) => {
          await ann.start()
          await runPrinted()
          await until(() => bob.run('vault', 'get', 'plan', 'task'))
        },
      }
    },
  },
  'dead-letters': {
    line: { about: 'mail', check: 'dead-letters' },
    advice: /^retry or delete.*myelin dead-letters$/,
    prepare: async (scene) => {
      const [ann, bob] = await scene.swarm(['ann', 'bob'])
      return {
        watched: ann,
        plant: async () => {
          await bob.kill()
          await ann.try(...mail, 'stored', '--ttl', '1s')
          await bob.start()
        },
        mend: async (runPrinted) => {
          const [, number = ''] = /^\s*(\d+) /m.exec(await runPrinted()) ?? []
          await ann.run('dead-letters', '--retry', number)
          await arrival(bob)
        },
      }
    },
  },
  'stuck-outbox': {
    line: { about: 'mail', check: 'outbox' },
    advice: /^start that agent.*myelin explain/,
    prepare: async (scene) => {
      const [ann, bob] = await scene.swarm(['ann', 'bob'])
      return {
        watched: ann,
        plant: () => bob.kill().then(() => ann.run(...mail, 'none')),
        mend: async (runPrinted) => {
          await runPrinted()
          await bob.start()
          await arrival(bob)
        },
      }
    },
  },
  'store-held': {
    line: { about: 'vault', check: 'writer' },
    advice: /^stop the other process/,
    prepare: async (scene) => {
      const ann = await scene.start('ann')
      await ann.run('vault', 'create', 'plan')
      const other = scene.opened.use(new AsyncDisposableStack())
      return {
        watched: ann,
        plant: async () => {
          await ann.kill()
          await other.use(await createAgent({ home: ann.home })).vault.open('plan')
          await ann.start()
        },
        mend: () => other.disposeAsync(),
      }
    },
  },
  'too-few-for-routes': {
    line: { about: 'onion', check: 'routes' },
    advice: /^start more members of the mesh/,
    prepare: async (scene) => {
      const settings = ['mesh.isOn = true', 'onion.hops = 2']
      const [ann, , , dia] = await scene.swarm(['ann', 'bob', 'cem', 'dia'], settings)
      await until(() => ann.run('onion', 'hide', 'bob'))
      return {
        watched: ann,
        plant: () => dia.kill(),
        mend: async () => {
          await dia.start()
          await until(() => ann.run('request', 'bob', 'ping'))
        },
      }
    },
  },
  'site-certificate': {
    line: { about: 'htx', check: 'site-certificate' },
    advice: /^replace the files tls.certificateFile and tls.keyFile/,
    prepare: async (scene) => {
      const { file, keyFile, write } = certificateFiles(scene)
      await write(80)
      const settings = [`tls.certificateFile = "${file}"`, `tls.keyFile = "${keyFile}"`]
      const ann = await scene.start('ann', settings, '/tls/ws/htx')
      return {
        watched: ann,
        plant: () => write(2).then(() => ann.run('config', 'reload')),
        mend: () => write(80),
      }
    },
  },
}

/** Takes the receipt as the next word. */
const mail = ['send', 'bob', 'data', 'hello', '--receipt']

function arrival(at: Daemon): Promise<void> {
  return until(async () => assert.match(await at.run('inbox'), /hello/))
}

/** Gives the agent of this name a disk in memory. It shrinks before it is filled, so that this takes little. */
function diskOf({ folder, opened }: Scene, name: string) {
  const path = join(folder, name)
  const mount = (options: string) =>
    execFileSync('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', path])
  mkdirSync(path)
  mount('size=4g,mode=700')
  opened.defer(() => void execFileSync('umount', ['-l', path]))
  return {
    fill: () => {
      mount('remount,size=16m')
      writeUntilFull(join(path, 'filling'))
    },
    free: () => {
      rmSync(join(path, 'filling'))
      mount('remount,size=4g')
    },
  }
}

/** The second one leads. */
async function startCluster(scene: Scene) {
  const all = await scene.swarm(['ann', 'bob', 'cem'])
  for (const one of all)
    await one.run('cluster', 'start', ...all.flatMap(({ name }) => (name === one.name ? [] : name)))
  await until(() => all[0].run('cluster', 'put', 'begun', '1'))
  await until(() => all[0].run('cluster', 'transfer', 'bob'))
  return all
}

/** `write` puts a certificate for 90 days there, of which so many are left. */
function certificateFiles({ folder }: Scene) {
  const [file, keyFile] = [join(folder, 'chain.pem'), join(folder, 'key.pem')]
  const key = MemoryKey.generate('ecdsa-p256')
  writeFileSync(keyFile, key.exportPem(), { mode: 0o600 })
  const write = async (daysLeft: number) => {
    const notAfterMs = Date.now() + daysLeft * day
    const { certificate } = await make({
      commonName: 'ann',
      key,
      extensions: [altNames(['dns', 'localhost'])],
      notBeforeMs: notAfterMs - 90 * day,
      notAfterMs,
    })
    writeFileSync(file, encodePem('CERTIFICATE', certificate.encoded))
  }
  return { file, keyFile, write }
}
