// Where a member is. Members announce it, and topologies are computed from it.

/** In degrees. North and east are positive. */
export interface Position {
  readonly latitude: number
  readonly longitude: number
}
