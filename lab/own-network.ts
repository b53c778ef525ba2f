// How a tool of the lab gets a network of its own.

/** Starts the command that follows in namespaces of its own. */
export const ownNetwork = ['unshare', '--user', '--map-root-user', '--net', '--mount']
