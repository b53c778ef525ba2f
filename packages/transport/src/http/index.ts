// The HTTP client, which only the parts that speak to web servers load.

export { proxyLogins } from '../proxy/proxy-logins.ts'
export {
  type HttpAnswer,
  HttpClient,
  type HttpClientOptions,
  type HttpRequest,
} from './http-client.ts'
export { HttpError, type HttpFault } from './http-error.ts'
export type { HttpRules } from './http-rules.ts'
