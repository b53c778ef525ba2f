// The warnings of "myelin ca show", each with the step that helps.

import type { AuthorityWarning, CertificateAuthority } from '@myelin/authority'
import { describeError } from '@myelin/base'
import { printable, timeLeft } from '@myelin/command'
import { readPlace } from './authority-members.ts'
import { holdersText } from './lapsed-holders.ts'

const meaning = {
  'issuer-too-short': 'is valid for less than six times as long as the certificates that it signs',
  'list-ending': 'needs a new revocation list; create it with "myelin ca crl" where its key is',
  'list-behind':
    'has a revocation that no list contains yet, so peers do not know it; run "myelin ca crl" for it',
  'certificate-ending': 'was not renewed',
} as const

export function warningText(
  authority: CertificateAuthority,
  { kind, about, endsMs }: AuthorityWarning,
): string {
  if (kind === 'issuer-missing')
    return `${about} has ended, and no issuer signs in its place; ${successorStep(authority, about)}`
  const says =
    kind === 'issuer-ending'
      ? `has no successor; ${successorStep(authority, about)}`
      : meaning[kind]
  return `${printable(about)} ${says} (expires ${timeLeft(endsMs - Date.now())})`
}

function successorStep({ issuers, parts }: CertificateAuthority, label: string): string {
  const { family, isRoot, settings } = issuers.byLabel(label) ?? {}
  if (parts.members !== undefined)
    return '"myelin ca serve" creates one when all members run and have approved it; replace a lost member with "myelin ca reshare --members NAMES"'
  if (!isRoot && settings?.parent === undefined)
    return `request one with "myelin ca intermediate ${family} --request"`
  return 'to create one, run "myelin ca serve" where the key of its parent is'
}

/** `lapsed` are the subjects whose newest certificate is void. */
export function* lapseTexts(
  { recovery }: CertificateAuthority,
  lapsed: readonly string[],
): Generator<string> {
  const { window, named, graceMs } = recovery
  const grace = graceMs > 0 ? [{ sinceMs: Date.now() - graceMs, subjects: undefined }] : []
  const covered = new Set(
    [...(window ? [window] : []), ...named, ...grace].flatMap(({ sinceMs, subjects }) =>
      recovery.lapsed(sinceMs).filter((one) => subjects?.includes(one) ?? true),
    ),
  )
  const others = lapsed.filter((subject) => !covered.has(subject))
  if (others.length > 0)
    yield `the certificates of ${holdersText(others)} have lapsed; let them renew with "myelin ca recover [NAME]", or keep one out with "myelin ca revoke NAME"`
  if (covered.size > 0)
    yield `${holdersText([...covered])} may renew, but did not yet; that takes the running agent and "myelin ca serve", or "myelin ca renew" for a file`
  const ending = 'to stop that, run "myelin ca recover --end"'
  if (covered.size === 0 && window !== undefined)
    yield `lapsed certificates are renewed until ${new Date(window.expiresMs).toISOString()}; ${ending}`
  if (graceMs > 0)
    yield `a certificate is still renewed ${timeLeft(graceMs).replace(/^in /, '')} after its end; ${ending}`
}

/** Brings a replica up to date, and returns a warning if that fails. */
export async function replicaAdvice({ parts }: CertificateAuthority): Promise<string[]> {
  try {
    await parts.register.catchUp()
    return []
  } catch (error) {
    const reason = printable(describeError(error))
    return [`this replica may be out of date, and nothing can be issued or revoked here: ${reason}`]
  }
}

/** Asks the members, if the authority has any. */
export async function memberAdvice(folder: string): Promise<{ canSign: boolean; texts: string[] }> {
  const place = await readPlace(folder)
  if (place === undefined) return { canSign: true, texts: [] }
  const { callAgent } = await import('@myelin/daemon/control/call')
  const status = await callAgent(place.home, 'threshold-status', {}).catch(() => undefined)
  if (status?.authority?.id !== place.authority)
    return {
      canSign: false,
      texts: [
        `no member answers in ${printable(place.home)}, so nothing can be signed; start that agent, or if it is lost, run "myelin ca reshare --members NAMES" at another member`,
      ],
    }
  const { members, threshold, isChanging, isRestored } = status.authority
  const lacking = members.filter(({ answers, isOutdated }) => !answers || isOutdated)
  const ready = members.length - lacking.length
  if (ready < threshold) {
    const names = printable(lacking.map(({ name }) => name).join(', '))
    const fact = `nothing can be signed: it takes ${threshold} members, and only ${ready} can be reached with current shares`
    const mend = `start ${threshold - ready} of ${names}, or restore a lost one from its newest backup`
    return { canSign: false, texts: [`${fact}; ${mend}`] }
  }
  const texts = members.flatMap(({ name, answers, isOutdated }) => {
    const who = `the member ${printable(name)}`
    if (isOutdated)
      return `${who} has no current shares; run "myelin ca reshare --members NAMES" at another one`
    return answers
      ? []
      : `${who} does not answer, so no issuer can be created; start it, or replace it with "myelin ca reshare --members NAMES"`
  })
  if (isChanging)
    texts.push(
      'a change of the members is not finished; run "myelin ca reshare --members NAMES" again',
    )
  if (isRestored)
    texts.push(
      'nothing can be signed until the restored founder has heard from the others; see "myelin ca members"',
    )
  return { canSign: !isRestored && !members[0]?.isOutdated, texts }
}
