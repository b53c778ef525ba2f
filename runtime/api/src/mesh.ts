// The published names of `myelin/mesh`.

export {
  type Discovery,
  type DiscoveryEvent,
  type FoundAgent,
  type MembershipView,
  openView,
} from '@myelin/overlay'
