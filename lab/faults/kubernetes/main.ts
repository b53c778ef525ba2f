// Gives the manifests of deploy/ to a real API server, and then a pod of each template, because Pod Security refuses only pods.
// No kubelet runs. The servers have a network and processes of their own, which end with this command.
//
//   npm run lab -- kubernetes
//
// It needs Linux with ip and unshare, and etcd, kubectl and kube-apiserver, which conda-forge has in kubernetes-server.

import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { eventually, skipWithoutTool } from '@myelin/testkit'

const deploy = resolve(import.meta.dirname, '../../../deploy')
const [inside] = process.argv.slice(2)
if (inside === undefined) enter()
else await check(inside)

function enter(): void {
  const missing = ['etcd', 'kubectl', 'kube-apiserver'].filter((name) => skipWithoutTool(name))
  if (missing.length > 0) {
    console.error(
      `install ${missing.join(', ')}; conda-forge has etcd, kubernetes-client and kubernetes-server`,
    )
    process.exit(2)
  }
  const folder = mkdtempSync(join(tmpdir(), 'myelin-kubernetes-'))
  const namespaces = ['--user', '--map-root-user', '--net', '--pid', '--kill-child']
  const own = [process.execPath, ...process.execArgv, import.meta.filename, folder]
  const { status } = spawnSync('unshare', [...namespaces, ...own], {
    stdio: 'inherit',
    timeout: 600_000,
    killSignal: 'SIGKILL',
  })
  rmSync(folder, { recursive: true })
  process.exitCode = status ?? 1
}

async function check(folder: string): Promise<never> {
  const kubectl = await startServers(folder)
  const accepted = (words: string, input?: string) => {
    const { status, stdout, stderr } = kubectl(words, input)
    assert.ok(status === 0 && !/PodSecurity/.test(stderr), stderr)
    return stdout
  }
  console.log(accepted('version'))
  console.log(accepted('apply --kustomize .'))
  const { items } = JSON.parse(
    accepted('get statefulsets,deployments --all-namespaces --output json'),
  )
  assert.equal(items.length, 3)
  for (const { metadata, spec } of items) {
    const { name, namespace } = metadata
    const claims = (spec.volumeClaimTemplates ?? []).map(
      (claim: { metadata: { name: string } }) => ({
        name: claim.metadata.name,
        persistentVolumeClaim: { claimName: claim.metadata.name },
      }),
    )
    const own = { ...spec.template.spec, volumes: [...spec.template.spec.volumes, ...claims] }
    const podOf = (spec: object) =>
      JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace }, spec })
    accepted(`create serviceaccount default --namespace ${namespace}`)
    const asRoot = podOf({ ...own, securityContext: { runAsUser: 0 } })
    assert.match(kubectl('create --filename -', asRoot).stderr, /violates PodSecurity "restricted/)
    accepted('create --filename -', podOf(own))
    console.log(`the pod ${name} is admitted, and refused if it runs as root`)
  }
  process.exit(0)
}

async function startServers(folder: string) {
  const token = randomUUID()
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  writeFileSync(join(folder, 'accounts.key'), privateKey.export({ type: 'sec1', format: 'pem' }))
  writeFileSync(join(folder, 'tokens.csv'), `${token},admin,1,system:masters\n`)
  spawnSync('ip', ['link', 'set', 'lo', 'up'])
  const options = { cwd: folder, stdio: 'ignore' } as const
  spawn('etcd', ['--data-dir=etcd'], options)
  const server = spawn(
    'kube-apiserver',
    [
      ...['--etcd-servers=http://127.0.0.1:2379', '--cert-dir=.', '--token-auth-file=tokens.csv'],
      ...['--bind-address=127.0.0.1', '--advertise-address=192.0.2.1'],
      ...['--service-cluster-ip-range=10.0.0.0/24', '--service-account-issuer=https://127.0.0.1'],
      ...[
        '--service-account-key-file=accounts.key',
        '--service-account-signing-key-file=accounts.key',
      ],
    ],
    options,
  )
  const access = [
    '--server=https://127.0.0.1:6443',
    `--token=${token}`,
    `--certificate-authority=${folder}/apiserver.crt`,
  ]
  const kubectl = (words: string, input = '') =>
    spawnSync('kubectl', [...access, ...words.split(' ')], {
      cwd: deploy,
      env: { PATH: process.env.PATH, HOME: folder },
      input,
      encoding: 'utf8',
    })
  const isReady = () => {
    assert.equal(server.exitCode, null, 'kube-apiserver has ended')
    return kubectl('get --raw /readyz').status === 0
  }
  await eventually(isReady, { what: 'kube-apiserver', withinMs: 240_000, everyMs: 2000 })
  return kubectl
}
