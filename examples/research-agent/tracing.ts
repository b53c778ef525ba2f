// Sets up OpenTelemetry, with the settings of the OTEL_ variables. Load it with node --import.

import { createRequire } from 'node:module'
import { HttpInstrumentation } from '@opentelemetry/instrumentation-http'
import { NodeSDK } from '@opentelemetry/sdk-node'

const sdk = new NodeSDK({ instrumentations: [new HttpInstrumentation()] })
sdk.start()
// OpenTelemetry instruments a module when it is required, and not when it is imported.
createRequire(import.meta.url)('node:http')

// The last spans leave when the program has finished its work.
process.once('beforeExit', () => sdk.shutdown().catch(console.error))
