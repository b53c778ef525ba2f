// myelin ca replicate: keeps the register of an authority in the PBFT cluster of its members.

import { existsSync } from 'node:fs'
import { mkdir, rm, rmdir, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { agentOptions, CliError, defineCommand } from '@myelin/command'
import { loadAgentSettings } from '../../agent/agent-home.ts'
import {
  authorityHomeByDefault,
  authorityOptions,
  authorityWords,
  openAuthority,
} from '../../authority/authority-home.ts'
import { linkTo, readPlace, registerFiles, writePlace } from '../../authority/authority-members.ts'

export const caReplicate = defineCommand({
  name: 'ca replicate',
  summary: 'Replicate the register, so that any member can issue and revoke.',
  details: [
    'The authority needs at least four members, and these a cluster of their own: "myelin cluster start NAMES --tolerates byzantine".',
    'Run it at the founder first, where it moves the register into the cluster once all operators have approved. At each other member, it then creates a folder with a replica, in which the other "myelin ca" commands work. If it is interrupted, run it again.',
  ],
  options: {
    overwrite: {
      kind: 'flag',
      describes: 'Replace a lost or damaged register in the cluster with this replica.',
    },
    ...agentOptions,
    ...authorityOptions,
  },
  examples: ['myelin ca replicate'],
  run: async ({ options, environment, output, signal }) => {
    const { replicateRegister } = await import('@myelin/authority/members')
    const { connectControl } = await import('@myelin/daemon/control')
    const folder = options.ca ?? authorityHomeByDefault
    const path = join(folder, 'register.sqlite')
    const known = await readPlace(folder)
    if (known === undefined && existsSync(path)) {
      const fix = 'only an authority from "myelin ca init --members" can be replicated'
      throw new CliError('CLI_AUTHORITY', `the authority in ${folder} has no members; ${fix}`)
    }
    if (existsSync(path)) {
      // The other members could not know that this register waits for its lost revocations.
      await using own = await openAuthority({ options, environment, mayLag: true })
      own.authority.requireConfirmed()
    }
    const named = known === undefined || options.home !== undefined
    const home = named
      ? resolve((await loadAgentSettings({ options, environment })).home)
      : known.home
    await using control = await connectControl(home)
    const { authority } = await control.call('threshold-status', {}, { signal })
    if (authority === undefined || authority.id !== (known?.authority ?? authority.id)) {
      const which = known === undefined ? 'an authority' : `the authority in ${folder}`
      const fix = 'name the home of a member with --home'
      throw new CliError('CLI_AUTHORITY', `the agent in ${home} is no member of ${which}; ${fix}`)
    }
    const location = { authority: authority.id, home }
    await using undo = new AsyncDisposableStack()
    if (known === undefined) {
      if (await mkdir(folder, { recursive: true, mode: 0o700 }))
        undo.defer(() => rmdir(folder).catch(() => {}))
      for (const file of registerFiles) undo.defer(() => rm(join(folder, file), { force: true }))
    }
    if (known?.home !== home) await writePlace(folder, location)
    const link = linkTo(location, { output, signal })
    const isMoved = await replicateRegister({ path, link, overwrites: options.overwrite })
    undo.move()
    await using opened = await openAuthority({ options, environment })
    const { encodePem } = await import('@myelin/identity/x509')
    const roots = opened.authority.issuers
      .all()
      .filter(({ isRoot, distrustedMs }) => isRoot && distrustedMs === undefined)
      .map(({ certificate }) => encodePem('CERTIFICATE', certificate.encoded))
    if (!isMoved) await writeFile(join(folder, 'root.pem'), roots.join(''))
    await writeFile(join(folder, '.gitignore'), '*\n', { flag: 'wx' }).catch(() => {})
    output.result({ authority: authority.id, home: folder, isMoved }, () => [
      isMoved
        ? 'the register is in the cluster; at each other member, run: myelin ca replicate'
        : `${folder} has a replica of the register; see it with: myelin ca show${authorityWords(options)}`,
    ])
    return 0
  },
})
