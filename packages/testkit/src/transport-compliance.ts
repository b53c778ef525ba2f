// Tests that each `StreamTransport` and `DatagramTransport` must pass, whether it is Myelin's own
// or yours. A transport that passes can carry sessions. The tests themselves are in the folder
// transport.

import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { backpressureTests } from './transport/backpressure.ts'
import { type DatagramSubject, datagramTests } from './transport/datagrams.ts'
import { deliveryTests } from './transport/delivery.ts'
import { lifecycleTests } from './transport/lifecycle.ts'
import { dialTests, listenerTests } from './transport/listeners.ts'
import type { StreamSubject } from './transport/pair.ts'

/**
 * The function that registers a test, such as `test` of `node:test` or that of another test runner.
 */
export type RegisterTest = (title: string, body: () => Promise<void>) => unknown

/** Options of the compliance tests. */
export interface ComplianceOptions {
  /** Registers a test. */
  readonly test: RegisterTest
  /** The text before each test title, such as the name of the transport. */
  readonly name?: string
}

export type { DatagramSubject, StreamSubject }

const complianceRules: OptionRules<ComplianceOptions> = { test: is.callback, name: is.text }

/** Registers the tests of a stream transport. `factory` is called once for each test. */
export function streamTransportCompliance(
  factory: () => Promise<StreamSubject>,
  options: ComplianceOptions,
): void {
  checkOptions('streamTransportCompliance', options, complianceRules)
  for (const tests of [deliveryTests, lifecycleTests, backpressureTests, listenerTests, dialTests])
    register(factory, tests, options)
}

/** Registers the tests of a datagram transport. `factory` is called once for each test. */
export function datagramTransportCompliance(
  factory: () => Promise<DatagramSubject>,
  options: ComplianceOptions,
): void {
  checkOptions('datagramTransportCompliance', options, complianceRules)
  register(factory, datagramTests, options)
}

function register<Subject extends { dispose(): Promise<void> }>(
  factory: () => Promise<Subject>,
  tests: Readonly<Record<string, (subject: Subject) => Promise<void>>>,
  { test, name }: ComplianceOptions,
): void {
  for (const [title, body] of Object.entries(tests)) {
    test(name === undefined ? title : `${name}: ${title}`, async () => {
      const subject = await factory()
      try {
        await body(subject)
      } finally {
        await subject.dispose()
      }
    })
  }
}
