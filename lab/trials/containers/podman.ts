// Podman in place of a Docker engine, with base images that are made from Debian's packages in place of
// those of a registry. Each stand-in has the user, the paths and the command of the image that it replaces.

import { cpSync, existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { getCACertificates } from 'node:tls'
import { eventually } from '@myelin/testkit'
import { versions } from '../../../scripts/programs/versions.ts'
import { fetchPackage } from '../../../scripts/release/targets.ts'
import { debianRoot } from '../debian-root.ts'
import { startSandbox } from '../sandbox.ts'
import { shellOf } from '../steps.ts'

const install = 'RUN apt-get update && apt-get install --yes --no-install-recommends'

/** By the name of the image, without its tag. */
const standIns: Readonly<Record<string, string>> = {
  node: `COPY node /usr/local/bin/
    COPY npm /usr/local/lib/node_modules/npm
    COPY npmrc authorities.pem /usr/local/etc/
    RUN useradd --uid 1000 --create-home node && for name in npm npx; do \\
      ln -s ../lib/node_modules/npm/bin/$name-cli.js /usr/local/bin/$name; done`,
  haproxy: `${install} haproxy
    USER 99
    CMD ["haproxy", "-W", "-db", "-f", "/usr/local/etc/haproxy/haproxy.cfg"]`,
  'prom/prometheus': `${install} prometheus && install --directory --owner nobody /prometheus
    USER nobody
    CMD ["prometheus", "--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"]`,
}

/** Keeps images, volumes and networks in a folder. */
export class Podman {
  readonly host: string
  readonly #folder: string
  readonly #variables: Readonly<Record<string, string>>

  constructor(folder: string) {
    this.#folder = folder
    this.host = `unix://${folder}/podman.sock`
    mkdirSync(join(folder, 'base'), { recursive: true })
    const written = (name: string, text: string) => {
      writeFileSync(join(folder, name), text)
      return join(folder, name)
    }
    this.#variables = {
      CONTAINERS_STORAGE_CONF: written(
        'storage.conf',
        `[storage]\ndriver = "overlay"\ngraphroot = "${folder}/images"\nrunroot = "${folder}/state"`,
      ),
      CONTAINERS_CONF: written(
        'containers.conf',
        `[containers]\nlog_driver = "k8s-file"\npids_limit = 0\ndefault_ulimits = ["nofile=16384:16384", "nproc=16384:16384"]
        [engine]\nruntime = "runc"\ncgroup_manager = "cgroupfs"\nevents_logger = "file"
        [network]\nnetwork_backend = "netavark"\nnetwork_config_dir = "${folder}/networks"`,
      ),
    }
  }

  /** Builds a stand-in for each of these images. */
  standIn(images: readonly string[]): void {
    const base = join(this.#folder, 'base')
    cpSync(process.execPath, join(base, 'node'))
    cpSync(fetchPackage('npm', versions.npm.npm), join(base, 'npm'), { recursive: true })
    // The builder installs from the registry that this machine uses.
    const registry = shellOf([], {})('npm config get registry').out
    writeFileSync(
      join(base, 'npmrc'),
      `registry=${registry}\ncafile=/usr/local/etc/authorities.pem\n`,
    )
    writeFileSync(join(base, 'authorities.pem'), getCACertificates().join('\n'))
    const root = debianRoot('debian', 'bookworm', ['libatomic1'])
    this.#buildah(
      `from=$(buildah from scratch); buildah add -q $from '${root}' /
       buildah config --env PATH=/usr/local/bin:/usr/sbin:/usr/bin $from; buildah commit -q --rm $from localhost/debian`,
    )
    for (const image of images) {
      const [name = ''] = image.split(':')
      if (standIns[name] === undefined) throw new Error(`there is no stand-in for ${image}`)
      writeFileSync(join(base, 'Dockerfile'), `FROM localhost/debian\n${standIns[name]}\n`)
      this.build(image, base, 'Dockerfile')
    }
  }

  /** As Docker does, it reads the patterns of the file whose name ends in `.dockerignore`. */
  build(image: string, context: string, file: string): void {
    const ignored = `${file}.dockerignore`
    const ignore = existsSync(join(context, ignored)) ? `--ignorefile ${ignored}` : ''
    const registry = image.includes('/') ? 'docker.io/' : 'docker.io/library/'
    const tag = image.startsWith('localhost/') ? image : `${registry}${image}`
    this.#buildah(
      `cd '${context}'; buildah build --isolation chroot --pull-never --format docker ${ignore} --file ${file} --tag ${tag} .`,
    )
  }

  /** Offers Docker's API at `host`. The containers reach nothing but each other. */
  async serve(): Promise<AsyncDisposable> {
    const sandbox = startSandbox(
      ['podman', 'system', 'service', '--time=0', this.host],
      this.#variables,
      join(this.#folder, 'log'),
    )
    await eventually(() => existsSync(new URL(this.host).pathname))
    return sandbox
  }

  #buildah(script: string): void {
    shellOf(['unshare', '--mount'], { env: { PATH: process.env.PATH, ...this.#variables } })(script)
  }
}
