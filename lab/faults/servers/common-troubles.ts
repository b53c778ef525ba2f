// The troubles that are the same for every server. Refusing logins and being full are each row's own.

import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { connect } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { answers } from '@myelin/fixtures/servers/servers'
import type { Certificate } from './certificates.ts'
import type { Trouble } from './row.ts'
import type { ServerProcess } from './server-process.ts'

const slowDelayMs = 750

export function killed(server: ServerProcess): Trouble {
  return {
    begin: () => server.kill(),
    isReal: async () => !(await answers(server.port)),
    end: () => server.start(),
    cause:
      /ECONNREFUSED|refuse[sd] (the )?connection|connection refused|nothing listens|cannot be reached|not connected|no connection/i,
  }
}

export function frozen(server: ServerProcess): Trouble {
  return {
    begin: () => server.signal('SIGSTOP'),
    isReal: () => server.isFrozen,
    end: () => server.signal('SIGCONT'),
    cause: /no answer|not answer|timed? ?out|in time|silent/i,
  }
}

/** A round trip takes 1.5 s. */
export function slow(server: ServerProcess): Trouble {
  return {
    begin: () => Object.assign(server.link, { delayMs: slowDelayMs }),
    isReal: async () => {
      const beganMs = performance.now()
      const socket = connect(server.publicPort, '127.0.0.1').end('\r\n').resume()
      await once(socket, 'close').catch(() => {})
      return performance.now() - beganMs >= slowDelayMs
    },
    end: () => Object.assign(server.link, { delayMs: 0 }),
  }
}

/** `loss` is what Myelin must say if it cannot send everything again. */
export function empty(server: ServerProcess, loss?: RegExp): Trouble {
  let wasEmpty = false
  return {
    begin: async () => {
      await server.kill()
      server.wipe()
      wasEmpty = readdirSync(server.data).length === 0
      await server.start()
    },
    isReal: () => wasEmpty,
    end: () => {},
    ...(loss && { loss }),
  }
}

/** The server restarts with a new key and certificate. `greets`: it sends a line before TLS. */
export function renewed(server: ServerProcess, certificate: Certificate, greets = false): Trouble {
  const before = certificate.fingerprint()
  return {
    begin: async () => {
      certificate.renew()
      await server.restart()
    },
    isReal: async () => {
      const socket = connect(server.port, '127.0.0.1')
      await once(socket, greets ? 'data' : 'connect')
      const secure = connectTls({ socket, host: '127.0.0.1' })
      await once(secure, 'secureConnect')
      const shown = secure.getPeerCertificate().fingerprint256
      secure.destroy()
      return shown !== before && shown === certificate.fingerprint()
    },
    end: () => {},
  }
}
