// The only imports of this workspace's optional packages. `importOptional` says why they have this form.
// biome-ignore-all lint/complexity/noUselessCatch: bundlers accept an absent package only inside `try`

import { withNamedExports } from '@myelin/base/optional'

export interface TracesSdk {
  readonly trace: typeof import('@opentelemetry/sdk-trace')
  readonly exporter: typeof import('@opentelemetry/exporter-trace-otlp-http')
  readonly resources: typeof import('@opentelemetry/resources')
}

export async function importTracesSdk(): Promise<TracesSdk> {
  try {
    return {
      trace: withNamedExports(
        await import(/* turbopackOptional: true */ '@opentelemetry/sdk-trace'),
      ),
      exporter: withNamedExports(
        await import(/* turbopackOptional: true */ '@opentelemetry/exporter-trace-otlp-http'),
      ),
      resources: withNamedExports(
        await import(/* turbopackOptional: true */ '@opentelemetry/resources'),
      ),
    }
  } catch (error) {
    throw error
  }
}
