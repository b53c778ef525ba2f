// The real Rekor, and OpenSSL as a time authority, on loopback and in a folder of their own.

import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { eventually, freePort, skipWithoutTool } from '@myelin/testkit'

export const skipWithoutServices = skipWithoutTool('rekor-server') || skipWithoutTool('openssl')

export async function serve(listener?: RequestListener) {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const close = () => void server.close().closeAllConnections()
  return { port, url: `http://127.0.0.1:${port}`, [Symbol.dispose]: close }
}

/** The folder has rekor.pem and root.pem, and other.pem and other-root.pem, which sign nothing. */
export async function startServices(opened: AsyncDisposableStack) {
  const cwd = mkdtempSync(join(tmpdir(), 'myelin-anchors-'))
  opened.defer(() => rmSync(cwd, { recursive: true }))
  const at = (name: string) => join(cwd, name)
  const openssl = (line: string) => execFileSync('openssl', line.split(' '), { cwd, stdio: 'pipe' })
  for (const key of ['rekor', 'other']) openssl(`genpkey -algorithm ed25519 -out ${key}.pem`)
  for (const name of ['root', 'other-root'])
    openssl(`req -x509 -newkey rsa:2048 -nodes -keyout ${name}.key -out ${name}.pem -subj /CN=root`)
  openssl(
    'req -x509 -newkey rsa:2048 -nodes -keyout tsa.key -out tsa.pem -subj /CN=tsa -CA root.pem -CAkey root.key -addext extendedKeyUsage=critical,timeStamping -addext basicConstraints=CA:FALSE',
  )
  writeFileSync(
    at('tsa.cnf'),
    '[t]\nserial=serial\nsigner_digest=sha256\ndefault_policy=1.2.3\ndigests=sha256\n',
  )
  const tsa = opened.use(
    await serve(async (request, response) => {
      writeFileSync(at('query'), await buffer(request))
      response.end(
        openssl(
          'ts -reply -config tsa.cnf -section t -queryfile query -signer tsa.pem -inkey tsa.key',
        ),
      )
    }),
  )
  const tiles = opened.use(
    await serve(({ url }, response) => {
      if (existsSync(at(`log${url}`))) response.end(readFileSync(at(`log${url}`)))
      else response.writeHead(404).end()
    }),
  )
  const port = await freePort()
  const words = `serve --hostname=rekor.test --storage-dir=${at('log')} --signer-filepath=rekor.pem --checkpoint-interval=1s --http-address=127.0.0.1 --grpc-address=127.0.0.1 --http-port=${port} --grpc-port=${await freePort()} --http-metrics-port=${await freePort()}`
  const server = spawn('rekor-server', words.split(' '), { cwd, stdio: 'ignore', timeout: 300_000 })
  const exit = once(server, 'exit')
  opened.defer(async () => void (server.kill('SIGKILL') && (await exit)))
  const url = `http://127.0.0.1:${port}`
  await eventually(() =>
    fetch(`${url}/healthz`).then(
      ({ ok }) => ok,
      () => false,
    ),
  )
  return { cwd, at, openssl, url, tsa, tiles }
}
