// Builds the image of deploy/Dockerfile, follows "First start with Compose" of deploy/README.md, and uses the result.
//
//   npm run lab -- containers            with Buildah and Podman, in namespaces of their own; it needs root
//   npm run lab -- containers --docker   with the Docker engine of this machine; it publishes 8443 and 8444 on loopback
//
// Both use Docker Compose. Without --docker, no registry of images is asked: the images of Node.js, HAProxy
// and Prometheus are replaced by ones that are made from Debian 12.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { ownVersion, shellWord } from '@myelin/base'
import { eventually, toolsFolder } from '@myelin/testkit'
import { rootFault } from '../debian-root.ts'
import { canLimitMemory } from '../sandbox.ts'
import { refuseFor, shellOf, step } from '../steps.ts'
import { Podman } from './podman.ts'

interface Service {
  readonly image: string
  readonly build?: { readonly context: string; readonly dockerfile: string }
}

const { values } = parseArgs({ options: { docker: { type: 'boolean' } } })
if (!values.docker)
  refuseFor(rootFault({ buildah: 'buildah', podman: 'podman runc netavark aardvark-dns' }))

using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-containers-'))
const [clone, image] = [join(folder.path, 'clone'), `localhost/myelin:${ownVersion()}`]
mkdirSync(clone)
// What an earlier build has left in the checkout must not disturb this one, so it is copied too.
shellOf([], { cwd: resolve(import.meta.dirname, '../../..') })(
  `{ git ls-files --cached --others --exclude-standard; git ls-files --others '*.tsbuildinfo'; } |
   tar --ignore-failed-read -cT - | tar -xC '${clone}'`,
)
const hasLimits = canLimitMemory()
if (!hasLimits)
  console.log('--  the agents get no memory limit: cgroup v2 has no such controller here')
const withoutLimits = ['agent-1', 'agent-2'].map((name) => `  ${name}: { deploy: !reset null }`)
// The visitor is an agent outside, which reaches the balancer alone once it has enrolled.
writeFileSync(
  join(clone, 'deploy/compose.override.yaml'),
  `services:
  visitor: { image: "${image}", profiles: [trial], networks: [dmz], volumes: ["visitor:/var/lib/myelin"] }
  enrolling: { image: "${image}", profiles: [trial], networks: [secure], volumes: ["visitor:/var/lib/myelin"] }
  balancer:
    networks: { dmz: { aliases: [edge.example.org] } }
    ports: !override ["127.0.0.1:8443:8443", "127.0.0.1:8444:8444"]
${hasLimits ? '' : withoutLimits.join('\n')}
volumes: { visitor: {} }
`,
)

const podman = values.docker ? undefined : new Podman(join(folder.path, 'podman'))
const env = {
  ...process.env,
  PATH: [join(toolsFolder(), 'bin'), process.env.PATH].join(delimiter),
  COMPOSE_PROJECT_NAME: `myelin-trial-${process.pid}`,
  ...(podman && { DOCKER_HOST: podman.host }),
}
// Buildah has built the image before, because the containers of Podman have no way out. With Podman 4,
// "compose run" always exits with 0, so each step looks at its effects.
const withPodman = `sudo() { "$@"; }
  docker() { shift; [ "$1" = build ] || docker-compose "$@"; }\n`
const shell = shellOf([], { cwd: join(clone, 'deploy'), env })
const type = (script: string) => shell((podman ? withPodman : '') + script).out
const inAgent = (name: string, words: string) =>
  `docker compose exec --no-TTY ${name} myelin ${words} --home home`
/** Resolves to its id. */
const running = (name: string): Promise<string> =>
  eventually(() => {
    const status = JSON.parse(type(`${inAgent(name, 'status --json')} || true`) || '{}')
    return status.isRunning && status.agent
  })

if (podman)
  await step('Buildah builds the image', () => {
    const { services } = JSON.parse(type('docker compose config --format json'))
    const all = Object.values<Service>(services)
    const [{ build } = { build: undefined }, ...others] = all.filter((one) => one.build)
    assert.ok(build !== undefined && others.length === 0)
    const bases = readFileSync(join(build.context, build.dockerfile), 'utf8').match(
      /(?<=^FROM )\S+/gm,
    )
    const named = new Set([...(bases ?? []), ...all.map((one) => one.image)])
    podman.standIn([...named].filter((one) => one !== image))
    podman.build(image, build.context, build.dockerfile)
  })
await using _engine = await podman?.serve()
try {
  await useExample()
} catch (error) {
  console.error(type('docker compose logs --tail 20 2>&1 || true'))
  throw error
} finally {
  type('docker compose --profile trial down --volumes || true')
}

async function useExample(): Promise<void> {
  const ids: string[] = []
  await step('the first start of the guide brings up two enrolled agents', async () => {
    const page = readFileSync(join(clone, 'deploy/README.md'), 'utf8')
    type(/## First start with Compose\s+```\w*\n(.*?)```/s.exec(page)?.[1] ?? 'false')
    for (const name of ['agent-1', 'agent-2']) ids.push(await running(name))
  })
  // They refuse each other until the authority has started, and they have its revocation lists.
  const request = inAgent('agent-1', `request /dns/agent-2/tcp/8080/ws/p2p/${ids[1]} echo hello`)
  const exchange = () => eventually(() => type(`${request} || true`) === 'hello')
  await step('one agent sends a request to the other, and gets its answer', exchange)
  await step('an agent outside gets an answer through the balancer', async () => {
    const run = 'docker compose run --rm --no-TTY'
    const authority = 'docker compose exec --no-TTY authority'
    type(`${run} enrolling init --home home --name visitor --config home.toml
      ${authority} myelin ca token visitor --ca ca --at https://authority --can all | ${run} enrolling enrol - --home home
      ${authority} cat ca/root.pem | ${run} --entrypoint sh enrolling -c 'cat >root.pem'`)
    const address = `/dns/edge.example.org/tcp/8444/tls/ws/p2p/${ids[0]}`
    const trust = '--set tls.caFile=root.pem --set certificates.admission=require'
    // The balancer needs a health check to find an agent that has just started.
    const asking = `${run} visitor request ${address} echo outside --home home ${trust} || true`
    await eventually(() => type(asking) === 'outside')
  })
  await step('the health check passes, and Prometheus reads the metrics of both', async () => {
    const { services } = JSON.parse(type('docker compose config --format json'))
    const inside = (words: readonly string[]) =>
      type(`docker compose exec --no-TTY agent-1 ${words.map(shellWord).join(' ')}`)
    const health: string[] = services['agent-1'].healthcheck.test.slice(1)
    inside(health)
    assert.throws(() => inside(health.map((word) => word.replace('9464', '9465'))))
    const query =
      "fetch('http://prometheus:9090/api/v1/query?query=sum(up)').then((one) => one.text()).then(console.log)"
    await eventually(() => inside(['node', '-e', query]).includes(',"2"]'), {
      withinMs: 90_000,
      everyMs: 2000,
    })
  })
  await step('the health checks of the balancer leave no warnings', () =>
    assert.doesNotMatch(type('docker compose logs agent-1 agent-2'), /transport_handshake_failed/),
  )
  await step(
    'agents and authority stop in order, and new containers go on with their keys',
    async () => {
      type('docker compose stop')
      const codes = type(
        "docker compose ps --all --format '{{.ExitCode}}' agent-1 agent-2 authority",
      )
      assert.equal(codes, '0\n0\n0')
      type('docker compose down && docker compose up --detach')
      assert.deepEqual([await running('agent-1'), await running('agent-2')], ids)
      await exchange()
    },
  )
}
