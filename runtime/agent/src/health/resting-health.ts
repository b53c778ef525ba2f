// What can be said of an agent that is not running. Its files are only read: no key is needed, no
// lock is taken, and no peer is called.

import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { certificatesIn } from '@myelin/admission'
import { describeError } from '@myelin/base'
import { fileStore } from '@myelin/base/system'
import type { FeatureHealth } from '@myelin/feature'
import { readHomeVersion } from '@myelin/home'
import { hasPlainKey } from '@myelin/home/home-encryption'
import { countMail } from '@myelin/mail/store'
import type { Configuration } from '../configuration/config-settings.ts'
import { mailFileOf } from '../mailbox/agent-mail-store.ts'
import { restingAnchors } from './anchor-lines.ts'
import { restingDefaultMembers } from './default-members.ts'
import { certificateLines, counted, deadLetterLine, diskLine, replaceFile } from './health-lines.ts'

/** Never rejects. Features say nothing, because only their agent can open their stores. */
export async function restingHealth(
  home: string,
  configuration: Configuration,
  options: { readonly passphrase?: string | undefined } = {},
): Promise<readonly FeatureHealth[]> {
  const { chainFile } = configuration.certificates
  const certificate = await certificateOf(home, chainFile).catch((error) => [
    unreadable('certificate', error),
  ])
  const anchors = await restingAnchors(home, configuration.audit, Date.now()).catch((error) => [
    unreadable('audit', error),
  ])
  const members = await restingDefaultMembers(home).catch((error) => [unreadable('trust', error)])
  const { restingVoidSettingLines } = await import('./void-settings/void-settings.ts')
  const { restoreHealth } = await import('../backup/restore-todo.ts')
  return [
    await diskLine(home),
    ...(await versionLines(home)),
    ...(await restoreHealth(home)),
    ...(await restingVoidSettingLines({ ...configuration, home })),
    ...(await passphraseLines(home, options.passphrase)),
    ...certificate,
    ...anchors,
    ...members,
    ...mailLines({ ...configuration, home }),
  ]
}

function versionLines(home: string): Promise<FeatureHealth[]> {
  return readHomeVersion(fileStore(home), home).then(
    () => [],
    ({ message }: Error) => [{ about: 'disk', check: 'format', state: 'fault', says: message }],
  )
}

async function passphraseLines(
  home: string,
  passphrase: string | undefined,
): Promise<FeatureHealth[]> {
  if (passphrase === undefined || !(await hasPlainKey(fileStore(home)))) return []
  const says = 'the keys are not encrypted; the next start with the passphrase encrypts them'
  return [{ about: 'keys', check: 'passphrase', state: 'warning', says, mend: 'myelin up' }]
}

async function certificateOf(home: string, file: string | undefined): Promise<FeatureHealth[]> {
  const { decodedChain, restingCertificate } = await import('./certificate-health.ts')
  if (file === undefined) return await restingCertificate(home, Date.now())
  const chain = certificatesIn(await readFile(file, 'utf8'), 'certificates.chainFile', file)
  return certificateLines(decodedChain(chain), { nowMs: Date.now(), mend: replaceFile })
}

function mailLines(configuration: Configuration): FeatureHealth[] {
  const file = mailFileOf(configuration)
  if (file === undefined || !existsSync(file)) return []
  try {
    const { deadLetters, outbox } = countMail(file)
    if (outbox === 0) return [deadLetterLine(deadLetters)]
    const says = `the outbox holds ${counted(outbox, 'mail')}, which only a running agent sends`
    const line = { about: 'mail', check: 'outbox', figures: { outbox_messages: outbox } }
    return [deadLetterLine(deadLetters), { ...line, state: 'warning', says, mend: 'myelin up' }]
  } catch (error) {
    return [unreadable('mail', error)]
  }
}

function unreadable(about: string, error: unknown): FeatureHealth {
  return { about, check: 'open', state: 'warning', says: `cannot be read: ${describeError(error)}` }
}
