/**
 * Makes an ordinary HTTP or gRPC server, in any language, a service of an app. It loads no gateway.
 *
 * @module
 */

export { externalService } from './sidecar/external-service.ts';
export type { ExternalServiceOptions } from './sidecar/options.ts';
