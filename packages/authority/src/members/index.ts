/**
 * What the members of a shared authority have in common with it: the calls between them, and the
 * rules by which each member judges for itself.
 */

export { urlsOf } from '../authority-urls.ts'
export { MembersError, membersUnsupported } from '../errors.ts'
export { nameFieldsOf } from '../issuing/certificate-names.ts'
export { checkIssuance } from '../issuing/issuance-policy.ts'
export { checkUrl } from '../issuing/issuer-table.ts'
export {
  altNamesMax,
  approvalWaitMs,
  blockBytesMax,
  clockSkewMs,
  listLifetimeMs,
  ocspLifetimeMs,
  rootListLifetimeMs,
  serialNumberBytes,
  tokenLifetimeMsMax,
} from '../limits.ts'
export { renewalStatement } from '../renewal-proof.ts'
export { keyFingerprint, readBundleStatement } from '../revocation/trust-bundle.ts'
export { awaitApproval, requestId } from './member-calls.ts'
export type {
  Charter,
  Grant,
  Grounds,
  KnownRevocation,
  LogAppend,
  LogPage,
  LogRead,
  LogStatus,
  MemberChange,
  MemberLink,
  MemberMethods,
  MemberNews,
  MemberRefusal,
  MemberRequest,
  Proposal,
  SharedSettings,
  Sharing,
} from './member-link.ts'
export { replicateRegister } from './replicate-register.ts'
