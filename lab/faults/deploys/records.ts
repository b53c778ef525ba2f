// Reads what the payment provider and the collector have written, with one JSON document on each line.

import { readFileSync } from 'node:fs'
import type { Charge, Span } from './checks.ts'

type Attributes = readonly { key: string; value: { stringValue?: string } }[] | undefined

/** A batch in the JSON form of OTLP. */
interface Batch {
  resourceSpans: {
    resource: { attributes: Attributes }
    scopeSpans: { spans: { traceId: string; attributes: Attributes }[] }[]
  }[]
}

/** Each names the folder of the release that has made it. */
export function readCharges(file: string): (Charge & { readonly folder: string })[] {
  return readLines(file)
}

export function readSpans(file: string): Span[] {
  return readLines<Batch>(file)
    .flatMap(({ resourceSpans }) => resourceSpans)
    .flatMap(({ resource, scopeSpans }) =>
      scopeSpans
        .flatMap(({ spans }) => spans)
        .map(({ traceId, attributes }) => ({
          traceId,
          service: textOf(resource.attributes, 'service.name') ?? '',
          language: textOf(resource.attributes, 'telemetry.sdk.language') ?? '',
          jobId: textOf(attributes, 'messaging.message.id'),
        })),
    )
}

function readLines<Line>(file: string): Line[] {
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1)
  return lines.map((line) => JSON.parse(line) as Line)
}

function textOf(attributes: Attributes, name: string): string | undefined {
  return attributes?.find(({ key }) => key === name)?.value.stringValue
}
