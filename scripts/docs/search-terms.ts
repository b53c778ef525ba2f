// Words that people search for, and the pages that answer them.

const guide = (name: string): string => `docs/guides/${name}.md`

/** With several pages, any of them is right. */
export const searchTerms: Readonly<Record<string, readonly string[]>> = {
  Byzantine: [guide('state/consensus-clusters')],
  CRDT: [guide('state/crdt-vaults')],
  'NAT traversal': [guide('networks/nat-traversal')],
  'federated learning': [guide('federated-learning')],
  'secure aggregation': [guide('federated-learning'), guide('private-training')],
  'differential privacy': [guide('private-training')],
  mixnet: [guide('hiding/mixnet')],
  'onion service': [guide('hiding/onion-services')],
  'leader election': [guide('state/consensus-clusters')],
  'key-value': [guide('state/consensus-clusters'), guide('state/crdt-vaults')],
  'mutual TLS': [guide('access/certificates')],
  'peer-to-peer': [
    guide('networks/peer-discovery'),
    'docs/concepts/mesh.md',
    guide('networks/transports'),
  ],
  'prompt injection': [guide('coding-agents')],
  uninstall: ['docs/operations/upgrading.md'],
  upgrade: ['docs/operations/upgrading.md'],
}
