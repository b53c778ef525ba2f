// What takes the place of datagrams.ts in browsers, which have no UDP.

import type { IncomingMessage } from '@myelin/session'
import { FabricError, failureNumbers } from '../errors.ts'
import type { Datagrams as NodeDatagrams } from './datagrams.ts'

type Members = Omit<NodeDatagrams, 'groups'>

export class Datagrams implements Members {
  readonly addresses: readonly string[] = []
  readonly strays = 0
  readonly size = 0

  handles(): boolean {
    return false
  }

  async bind(): Promise<void> {
    throw noDatagrams()
  }

  handle(): Disposable {
    throw noDatagrams()
  }

  async open(): Promise<never> {
    throw noDatagrams()
  }

  async createGroup(): Promise<never> {
    throw noDatagrams()
  }

  async joinGroup(): Promise<never> {
    throw noDatagrams()
  }

  message(message: IncomingMessage): void {
    if (message.kind === 'request')
      message.fail(failureNumbers.FABRIC_NO_HANDLER, 'no datagrams: this agent is in a browser')
    message.release()
  }

  rightsChanged(): void {}

  sessionEnded(): void {}

  async close(): Promise<void> {}
}

function noDatagrams(): FabricError {
  const message = 'browsers have no UDP; send messages, or open a stream'
  return new FabricError('FABRIC_NO_DATAGRAMS', message, { kind: 'usage' })
}
