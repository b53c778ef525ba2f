// What the commands of an authority say of measurements.

import type { CertifiedAttestation } from '@myelin/authority'
import { printable } from '@myelin/command'

interface Retirement {
  readonly measurement: string
  readonly successors: readonly string[]
}

export function retirementText({ measurement, successors }: Retirement): string {
  const instead = successors.length === 0 ? '' : `; accepted in its place: ${successors.join(', ')}`
  return `the measurement ${measurement} is retired${instead}`
}

/** For a cell of a table. */
export function attestedText(
  attested: CertifiedAttestation | null,
  retired: readonly Retirement[],
): string {
  if (attested === null) return '-'
  const { kind, measurement } = attested
  const isRetired = retired.some((one) => one.measurement === measurement)
  return `${printable(kind)} ${isRetired ? 'retired' : measurement.slice(0, 8)}`
}
