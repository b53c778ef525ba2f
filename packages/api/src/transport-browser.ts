// The published names of `myelin/transport/browser`.

export {
  type PlatformWebSocket,
  type WebSocketClientOptions,
  websocketClient,
} from '@myelin/transport/browser'
