// The parts of a broker's address that may be shown.

/** Undefined for what is no address. That of NATS can list several hosts, which a URL cannot. */
export function placeOf(
  url: string,
): { readonly scheme: string; readonly hosts: string } | undefined {
  const parsed = URL.parse(url)
  if (parsed !== null) return { scheme: parsed.protocol.slice(0, -1), hosts: parsed.host }
  const [, scheme, hosts] =
    /^(nats|tls):\/\/(?:[^/?]*@)?((?:[\w.:[\]-]+,)+[\w.:[\]-]+)\/?(?:\?[^@]*)?$/.exec(url) ?? []
  return scheme && hosts ? { scheme, hosts } : undefined
}
