// Distrusts an issuer for "myelin ca revoke", and says beforehand if none would be left.

import { join } from 'node:path'
import { CliError, type Output } from '@myelin/command'
import { authorityWords, type OpenAuthority } from './authority-home.ts'

interface Asked {
  readonly options: { readonly ca: string | undefined; readonly yes: boolean }
  readonly output: Output
}

export async function revokeIssuer(
  { authority, home }: OpenAuthority,
  label: string,
  { options, output }: Asked,
): Promise<void> {
  const { issuers, parts, recovery } = authority
  const { family = label, isRoot } = issuers.byLabel(label) ?? {}
  const words = authorityWords(options)
  const isShared = parts.members !== undefined
  if (isRoot && isShared && !options.yes) {
    const fact = `revoking ${label} voids all certificates below it, and all who have a copy of root.pem need the new one`
    throw new CliError('CLI_AUTHORITY', `${fact}; to confirm, add --yes`)
  }
  await authority.distrust(label, (left, { message }) => {
    const fact = `revoking ${label} leaves no issuer "${left}", so its agents get no certificates: ${message}`
    // A successor under an offline root always comes later, but members can be brought back first.
    if (isShared && !options.yes)
      throw new CliError(
        'CLI_AUTHORITY',
        `${fact}. Nothing was revoked; to revoke it anyway, add --yes`,
      )
    output.note(`warning: ${fact}`)
  })
  const roots = issuers.all().filter((one) => one.isRoot && one.distrustedMs === undefined)
  const rootKeys = await Promise.all(roots.map((root) => issuers.keyOf(root.label)))
  const rootFile = join(home, 'root.pem')
  if (isRoot) {
    const { writeFileAtomic } = await import('@myelin/base/system')
    const { encodePem } = await import('@myelin/identity/x509')
    const pem = roots
      .map(({ certificate }) => encodePem('CERTIFICATE', certificate.encoded))
      .join('')
    await writeFileAtomic(rootFile, new TextEncoder().encode(pem), 0o644)
  }
  const generation = authority.bundles.newest()?.generation ?? null
  const successor = issuers.active(family)?.label ?? null
  output.result({ issuer: label, generation, successor }, function* () {
    yield rootKeys.some(Boolean)
      ? `${label} is distrusted, and trust bundle ${generation} says so`
      : `${label} signs nothing more, but peers do not know yet; revoke its certificate where the key of the root is, then run "myelin ca import" with the new list`
    yield successor === null
      ? `no other issuer signs in its place yet; see "myelin ca show${words}"`
      : `${successor} signs from now on`
    if (isRoot) yield `Give ${rootFile} to all who trust this authority by a file.`
    if ((isShared || isRoot) && recovery.window === undefined)
      yield `Its agents cannot renew until you run: myelin ca recover${words}`
  })
}
