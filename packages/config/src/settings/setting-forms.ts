// The forms that text settings must have.

import { utf8Encode } from '@myelin/base'
import type { TextForm } from '@myelin/feature'
import { quote } from '@myelin/feature'
import { networkProblem } from '@myelin/guard'
import { readAgentName } from '@myelin/identity'
import { readAddress } from '@myelin/transport'

export const nameForm: TextForm = {
  pattern: /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/,
  says: '1 to 64 letters, digits, ".", "_" or "-", the first a letter or digit',
}

const agentNameSays =
  '1 to 64 letters, digits, ".", "_" or "-", such as worker-7, or such a name with its location: acme/east/worker-7'

export const agentNameForm: TextForm = {
  // The limit is in bytes, as peers check it. Letters beyond ASCII have two to four bytes.
  pattern: /^.{1,64}$/su,
  says: agentNameSays,
  read: (written) => {
    const segments = written.split('/').map(readAgentName)
    const name = segments.join('/')
    return segments.includes(undefined) || utf8Encode(name).length > 64
      ? { problem: `${quote(written)} is not allowed`, expected: agentNameSays }
      : name
  },
}

export const positionForm: TextForm = {
  pattern: /^-?(?:90|[0-8]?\d)(?:\.\d{1,7})?, *-?(?:180|1[0-7]\d|\d{1,2})(?:\.\d{1,7})?$/,
  says: 'latitude and longitude in degrees, such as 52.52, 13.4',
}

export const pinForm: TextForm = {
  pattern: /^[A-Za-z0-9+/]{43}=$/,
  says: 'the base64 SHA-256 of a public key (SPKI)',
}

export const roleForm: TextForm = {
  pattern: /^[a-z][a-z0-9-]{0,63}$/,
  says: 'the name of a role, such as worker',
}

export const uuidForm: TextForm = {
  pattern: /^[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$/,
  says: 'a UUID',
}

export const trustDomainForm: TextForm = {
  pattern: /^[a-z0-9._-]{1,255}$/,
  says: 'a trust domain, such as example.org',
}

export const organizationForm: TextForm = {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: a name with control characters is refused here.
  pattern: /^[^\u0000-\u001f]{1,64}$/,
  says: 'a name of 1 to 64 characters',
}

export const hostForm: TextForm = {
  pattern: /^[0-9A-Fa-f.:]+(?:%[\w.-]+)?$/,
  says: 'an IP address',
}

export const hostNameForm: TextForm = {
  pattern: /^[A-Za-z0-9_](?:[A-Za-z0-9_.-]{0,251}[A-Za-z0-9_])?$/,
  says: 'a host name without port, such as agent-1.example.org',
}

export const networkForm: TextForm = {
  pattern: /^(?:\d{1,3}(?:\.\d{1,3}){3}|[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*)(?:\/\d{1,3})?$/,
  says: 'a network such as 192.0.2.0/24 or 2001:db8::/32',
  read: (written) => networkProblem(written) ?? written,
}

export const urlPathForm: TextForm = {
  pattern: /^\/[\w.~!$&'()*+,;=:@%/-]{0,200}$/,
  says: 'the path of a URL, such as /agents',
}

export const urlForm: TextForm = {
  pattern: /^https?:\/\/[^\s@?#]+$/,
  says: 'a URL such as https://vault.example.org:8200',
}

export const engineForm: TextForm = {
  // No parameter holds a secret, since settings are shown.
  pattern:
    /^(?:nats|tls|rediss?):\/\/[^\s@?&#/]+(?:[?&](?:[a-z-]+-file|ca|cert|key|replicas|max-bytes|sentinel|sentinel-user|cluster|durability)=[^\s?&#]+)*$/,
  says: 'an address such as nats://127.0.0.1:4222, tls://…, redis://… or rediss://…',
}

export const engineUserForm: TextForm = {
  pattern: /^[^\s:@]{1,128}$/,
  says: 'a user name without a password',
  isPrivate: true,
}

export const proxyForm: TextForm = {
  pattern: /^(?:https?:\/\/)?(?:[\w.-]+|\[[\dA-Fa-f:.]+\])(?::\d{1,5})?\/?$/,
  says: 'an http or https URL such as http://proxy.example.org:3128, whose login is in proxy.user and proxy.passwordFile',
  isPrivate: true,
}

export const proxyUserForm: TextForm = { ...engineUserForm, pattern: /^[^:]{1,256}$/ }

export const originForm: TextForm = {
  pattern: /^https?:\/\/[a-z0-9.[\]:-]+$/,
  says: 'an origin such as https://example.org',
}

export const witnessForm: TextForm = {
  pattern: /^https?:\/\/[^\s/?#@]+(?:\/[^\s?#]*)?#[^\s+]+\+[0-9a-f]{8}\+[A-Za-z0-9+/]+=*$/,
  says: 'a witness such as https://witness.example#witness.example+1a2b3c4d+BA…',
}

export const personalFieldForm: TextForm = {
  pattern: /^(?:certificate_cn|detail|organization|peer_id|subject)$/,
  says: 'one of certificate_cn, detail, organization, peer_id, subject',
}

/** Checks only the form. The transport that handles the address checks its parts. */
export const addressForm: TextForm = {
  pattern: /^\/[a-z][a-z0-9-]*(?:\/[^\s/]+)+$/,
  says: 'a multiaddr such as /ip4/127.0.0.1/tcp/4001',
  read: (written) => readAddress(written) ?? written,
}

/** Names such as localhost stand for the loopback address, because sockets listen only on addresses. */
export const listenForm: TextForm = {
  ...addressForm,
  read: (written) => {
    const address = readAddress(written) ?? written
    return address
      .replace(/^\/dns4?\/localhost\//, '/ip4/127.0.0.1/')
      .replace(/^\/dns6\/localhost\//, '/ip6/::1/')
  },
}

export const tlsAddressForm: TextForm = {
  pattern: /^\/(?:ip4|ip6)\/[0-9A-Fa-f.:]+\/tcp\/\d{1,5}\/tls$/,
  says: 'an address such as /ip4/0.0.0.0/tcp/8443/tls',
}

export const neuronsForm: TextForm = {
  pattern: /^(?:\d{1,4}|[1-5]\d{4}|6[0-4]\d{3}|65[0-4]\d{2}|655[0-2]\d|6553[0-5])$/,
  says: 'a number up to 65535',
}

/** Ed25519 peer ids are 52 base58 characters that begin with 12D3KooW. */
export const peerAddressForm: TextForm = {
  pattern: /^\/[a-z][a-z0-9-]*(?:\/[^\s/]+)*\/p2p\/12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$/,
  says: 'a multiaddr that ends with the peer, such as /ip4/192.0.2.1/tcp/4001/p2p/12D3KooW…',
  read: (written) => readAddress(written) ?? written,
}

/** libp2p nodes may have other kinds of keys than agents. */
export const swarmAddressForm: TextForm = {
  pattern: /^\/[a-z][a-z0-9-]*(?:\/[^\s/]+)+\/p2p\/[1-9A-HJ-NP-Za-km-z]{40,80}$/,
  says: 'a multiaddr that ends with the node, such as /dns4/node.example/tcp/4001/p2p/12D3KooW…',
}
