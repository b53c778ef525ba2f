// Whether the network policies of Kubernetes in the same file close a port of a pod to callers that
// they do not name. Policies add up, so one that admits all opens the port. In doubt it is open.

import { isTable, valueAt } from '../model/subject.ts'

interface PodPort {
  readonly pod: unknown
  readonly namespace: unknown
  readonly port: number
}

export function isFenced({ pod, namespace, port }: PodPort, objects: readonly unknown[]): boolean {
  // Policies do not apply to the network of the host.
  if (valueAt(pod, ['spec', 'hostNetwork']) === true) return false
  const labels = valueAt(pod, ['metadata', 'labels'])
  const policies = objects
    .filter((one) => valueAt(one, ['kind']) === 'NetworkPolicy')
    .filter((one) => valueAt(one, ['metadata', 'namespace']) === namespace)
    .map((one) => valueAt(one, ['spec']))
    .filter((spec) => listAt(spec, 'policyTypes', ['Ingress']).includes('Ingress'))
    .filter((spec) => {
      const wanted = valueAt(spec, ['podSelector', 'matchLabels'])
      const pairs = isTable(wanted) ? Object.entries(wanted) : []
      return pairs.every(([name, value]) => valueAt(labels, [name]) === value)
    })
  const isSure = (spec: unknown) =>
    listAt(valueAt(spec, ['podSelector']), 'matchExpressions').length === 0
  const rules = policies.flatMap((spec) => listAt(spec, 'ingress'))
  return policies.some(isSure) && !rules.some((rule) => covers(rule, port) && admitsAll(rule))
}

function covers(rule: unknown, port: number): boolean {
  const ports = listAt(rule, 'ports')
  const isIn = (entry: unknown) => {
    const first = valueAt(entry, ['port'])
    const last = valueAt(entry, ['endPort']) ?? first
    // A port by name may be this one.
    return typeof first !== 'number' || (first <= port && port <= Number(last))
  }
  return ports.length === 0 || ports.some(isIn)
}

function admitsAll(rule: unknown): boolean {
  const callers = listAt(rule, 'from')
  const isAll = (caller: unknown) => {
    const cidr = valueAt(caller, ['ipBlock', 'cidr'])
    return typeof cidr === 'string' && cidr.endsWith('/0')
  }
  return callers.length === 0 || callers.some(isAll)
}

function listAt(table: unknown, key: string, otherwise: unknown[] = []): readonly unknown[] {
  const value = valueAt(table, [key])
  return Array.isArray(value) && value.length > 0 ? value : otherwise
}
