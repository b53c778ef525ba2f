// Finds the authority that a `ca` command is about: the folder with its register and keys.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { AuthorityFault, CertificateAuthority } from '@myelin/authority'
import { type Logger, shellWord, silentLogger } from '@myelin/base'
import type { OptionSpecs } from '@myelin/command'
import { CliError, usageError } from '@myelin/command'
import { passphraseOf } from '../agent/agent-home.ts'
import { commandHttpRules } from '../configuration/command-http.ts'
import { type OpenedAudit, openAuthorityAudit } from './authority-audit.ts'
import { openAuthorityKeys } from './authority-keys.ts'
import { membersOf, type Waiter } from './authority-members.ts'

export const authorityHomeByDefault = '.myelin-ca'

/** Options of every `ca` command. */
export const authorityOptions = {
  ca: {
    kind: 'text',
    value: 'DIR',
    describes: `Folder of the authority (default ${authorityHomeByDefault}).`,
  },
} as const satisfies OptionSpecs

export interface AuthorityRequest extends Waiter {
  readonly options: { readonly ca: string | undefined }
  readonly environment: Readonly<Record<string, string | undefined>>
  /** Create the folder if it does not exist. */
  readonly mayCreate?: boolean
  /** Where the keys of a new authority are stored, as given with `--set`. */
  readonly set?: readonly string[] | undefined
  readonly url?: string | undefined
  readonly fallbackUrl?: string | undefined
  readonly network?: string | undefined
  readonly log?: Logger
  /**
   * Open the audit log for writing. Only the serving process does this; others leave their events
   * in the register.
   */
  readonly holdsAudit?: boolean
  /** Do not bring a replica up to date, which fails while its cluster has no quorum. */
  readonly mayLag?: boolean
}

export interface OpenAuthority extends AsyncDisposable {
  readonly authority: CertificateAuthority
  readonly home: string
  /** The provider of its keys: `file`, `pkcs11` … */
  readonly provider: string
  readonly isSealed: boolean
  /** Undefined if this command does not write the log, or if the log has no key. */
  readonly audit: OpenedAudit | undefined
}

/** The `--ca` option for a suggested command, or nothing for the default folder. */
export function authorityWords({ ca }: { readonly ca: string | undefined }): string {
  return ca === undefined ? '' : ` --ca ${shellWord(ca)}`
}

/** Throws `CLI_HOME` if there is no authority, or if there is one already where a new one should be created. */
export async function openAuthority(request: AuthorityRequest): Promise<OpenAuthority> {
  const home = request.options.ca ?? authorityHomeByDefault
  const path = join(home, 'register.sqlite')
  if (!request.mayCreate && !existsSync(path)) {
    const mend = `create one with "myelin ca init${authorityWords(request.options)}", or name its folder with --ca; at a member of a replicated authority, run "myelin ca replicate${authorityWords(request.options)}" instead`
    throw new CliError('CLI_HOME', `there is no certificate authority in ${home}; ${mend}`)
  }
  if (request.set !== undefined && request.set.length > 0 && existsSync(path)) {
    const mend = 'leave out --set, or create another authority with --ca'
    throw usageError(`the authority in ${home} exists, and its keys cannot be moved; ${mend}`)
  }
  const { CertificateAuthority } = await import('@myelin/authority')
  const { url, network, log, environment, set } = request
  const members = await membersOf(home, request)
  const http = await commandHttpRules({ environment })
  const keys = await openAuthorityKeys({ home, environment, set, http })
  const audit = request.holdsAudit
    ? await openAuthorityAudit(home, keys, log ?? silentLogger)
    : undefined
  const authority = await CertificateAuthority.open({
    path,
    keys,
    url,
    fallbackUrl: request.fallbackUrl,
    network,
    members,
    http,
    audit: audit ?? 'later',
    readGrants: async (...asked) =>
      (await import('./authority-grants.ts')).readClusterGrants(...asked),
    ...(log && { log }),
  })
  const close = async () => {
    authority[Symbol.dispose]()
    await audit?.[Symbol.asyncDispose]()
    await keys[Symbol.asyncDispose]()
  }
  if (!request.mayLag)
    await authority.parts.register.catchUp().catch(async (error: unknown) => {
      await close()
      throw error
    })
  const isSealed = passphraseOf(environment) !== undefined
  const provider = authority.parts.keys.name
  return { authority, home, provider, isSealed, audit, [Symbol.asyncDispose]: close }
}

/** Converts an error of the authority into one that says what it means and what to do. */
export async function refused(fault: AuthorityFault): Promise<CliError> {
  const { certificateFaults } = await import('@myelin/authority')
  return new CliError('CLI_AUTHORITY', `${fault}: ${certificateFaults[fault]}`)
}
