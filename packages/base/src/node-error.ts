// The errors of an agent and its features. docs/reference/errors.md lists all codes and what to do, and
// scripts/check-docs.ts compares that list with the codes in the sources.

import { MyelinError } from './errors.ts'

/** Each feature has codes of its own. */
export type NodeErrorCode = `NODE_${string}`

export class NodeError extends MyelinError<NodeErrorCode> {}
