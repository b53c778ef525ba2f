// The published names of `myelin/groups`.

export {
  type CommitClaim,
  type CommitOrder,
  countVotes,
  type Outcome,
  type Tally,
} from '@myelin/groups'
