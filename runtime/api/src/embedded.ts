// The published names of `myelin/embedded`.

export {
  type Embedded,
  embed,
  type Host,
  type HostFile,
  type HostIdentity,
  type HostSocket,
  type HostSocketEvents,
} from '@myelin/browser/embedded'
