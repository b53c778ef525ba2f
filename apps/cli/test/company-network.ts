// nginx as the guide for company networks sets it up, and commands on the machines around it.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Authority } from '@myelin/fixtures/certificates/certificates'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import type { Machine } from '@myelin/fixtures/networks/namespaces'
import { eventually, patientMs } from '@myelin/testkit'

export const guide: string = readFileSync(
  new URL('../../../docs/guides/networks/company-networks.md', import.meta.url),
  'utf8',
)

export function startNginx(machine: Machine, folder: string): void {
  const authority = new Authority()
  const { key, cert } = authority.issue('DNS:hub.test,IP:10.2.0.2', [
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:P-256',
  ])
  writeFileSync(join(folder, 'site.pem'), `${cert}\n${key}`)
  writeFileSync(join(folder, 'ca.pem'), authority.cert)
  authority.dispose()
  writeFileSync(
    join(folder, 'nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; events {}
http {
  access_log off; ssl_certificate site.pem; ssl_certificate_key site.pem;
  server { listen 443 ssl; ${/```nginx([^`]*)/.exec(guide)?.[1]} }
  server { listen 444 ssl; ssl_protocols TLSv1.2; }
}`,
  )
  machine.start('nginx', ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'])
}

/** Starts commands of one agent, and adds all that they print to `printed`. */
export function commandsOf(machine: Machine, folder: string, name: string, printed: string[]) {
  return (line: string, variables: Readonly<Record<string, string>> = {}, ...more: string[]) => {
    const { PATH, NODE_COMPILE_CACHE } = process.env
    const own = {
      MYELIN_HOME: join(folder, name),
      MYELIN_NAME: name,
      MYELIN_TLS__CA_FILE: 'ca.pem',
    }
    const env = { PATH, NODE_COMPILE_CACHE, HOME: folder, ...own, ...variables }
    const words = [...commandWords, ...line.split(' '), ...more]
    const child = machine.steer(commandProgram, words, {
      cwd: folder,
      env,
      timeout: patientMs(120_000),
    })
    let text = ''
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk) => {
        text += chunk
        printed.push(`${chunk}`)
      })
    const says = (pattern: RegExp) =>
      eventually(() => pattern.test(text)).catch(() => assert.match(text, pattern))
    return { input: child.stdin, says, ended: once(child, 'close').then(() => text) }
  }
}
