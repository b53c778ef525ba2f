// What the parts of an authority that sign certificates share.

import type { EvidenceDesk } from '../attested/evidence-desk.ts'
import type { AuthorityParts } from '../authority-parts.ts'
import type { IssuerTable } from './issuer-table.ts'
import type { SharedKeys } from './shared-keys.ts'

/** What those parts share, including the issuers and their keys. */
export interface IssuingParts extends AuthorityParts {
  readonly issuers: IssuerTable
  readonly evidence: EvidenceDesk
  /** The address of the authority, without a slash at the end. */
  readonly url: string | undefined
  /** Undefined if the authority has its keys to itself. */
  readonly members?: SharedKeys | undefined
}
