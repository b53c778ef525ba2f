// The published names of `myelin/guard`.

export {
  type Access,
  type AccessTerms,
  compromiseStatement,
  type Evidence,
  type GuardError,
  issueAccessToken,
  lendAccessToken,
  type Policy,
  type PolicyEngine,
  type RoleRules,
  readAccessToken,
  type TokenSigner,
} from '@myelin/guard'
