// The gateway.

// Authentication.
export { type ApiKeysOptions, apiKeys } from './credentials/api-keys.ts';
export type { ClaimRules, ClaimValue } from './credentials/claims.ts';
export {
	type ClientCertificatesOptions,
	clientCertificates,
} from './credentials/client-certificates.ts';
export type { Grants } from './credentials/grants.ts';
export { type JwtAlgorithm, type JwtOptions, jwt } from './credentials/jwt.ts';
export { loopback } from './credentials/loopback.ts';
export { type OrganizationsOptions, organizations } from './credentials/organizations.ts';
export {
	bearerToken,
	credentials,
	granting,
	type Verified,
	type Verifier,
} from './credentials/verifier.ts';
export type { OrganizationNames, VerifierRequest } from './credentials/verifier-request.ts';
// Browsers.
export type { CorsOptions } from './cross-origin.ts';
// Routes.
export {
	type CustomRoute,
	type RouteCall,
	type RouteHandler,
	type RouteOptions,
	route,
} from './custom-route.ts';
export { type FoundRoute, findRoute } from './find-route.ts';
export { type Gateway, type GatewayOptions, type GatewayRules, gateway } from './gateway.ts';
export type { GatewayRoute } from './gateway-routes.ts';
export type { GatewayTlsOptions, RenewedTls } from './gateway-tls.ts';
// GraphQL.
export {
	type Batching,
	type BatchLinkOptions,
	batchLink,
	type Link,
	link,
} from './graphql-link.ts';
// Limits.
export {
	fixedLimits,
	type GatewayLimits,
	gatewayLimitTable,
	resolveGatewayLimits,
} from './limits.ts';
export { type GatewayListener, type ListenOptions, listen } from './listener.ts';
export type { McpOptions } from './mcp/options.ts';
export {
	type GatewayHandler,
	type GatewayHandlerOptions,
	gatewayHandler,
} from './mounted/gateway-handler.ts';
export { ownPaths } from './own-routes.ts';
export type { Pages } from './pages/page-directory.ts';
// Errors.
export type { Problem } from './problem.ts';
export type { HeaderChanges } from './proxy/forwarded-headers.ts';
export { type ProxyOptions, type ProxyRoute, proxy } from './proxy-route.ts';
export type { RequestRate } from './rates/request-rate.ts';
// Responses.
export {
	type ErrorFormat,
	errorSchemaOf,
	type FailedRequest,
	type FormattedError,
} from './responses/error-format.ts';
export {
	type Transform,
	type TransformCall,
	transform,
	transformedContracts,
} from './responses/transform.ts';
