// The fields of Envoy's API v3 that gRPC clients need: gRFC A27 (discovery), A28 (routes) and A29 (TLS).
import { encodeMessage, type MessageType, messageType as type } from '@flotilla/http/protobuf';

const any = type('Any', { 1: ['typeUrl', 'string'], 2: ['value', 'bytes'] });
const uint32 = type('UInt32Value', { 1: ['value', 'int32'] });
const source = type('ConfigSource', {
	3: ['ads', type('AggregatedConfigSource', {})],
	6: ['apiVersion', 'int32'],
});

export const discoveryRequest = type('DiscoveryRequest', {
	1: ['version', 'string'],
	2: ['node', 'bytes'],
	3: ['names', 'string', 'list'],
	4: ['typeUrl', 'string'],
	5: ['nonce', 'string'],
	6: [
		'error',
		type('Status', {
			1: ['code', 'int32'],
			2: ['message', 'string'],
			3: ['details', 'bytes', 'list'],
		}),
	],
	7: ['locators', 'bytes', 'list'],
});

export const discoveryResponse = type('DiscoveryResponse', {
	1: ['version', 'string'],
	2: ['resources', any, 'list'],
	4: ['typeUrl', 'string'],
	5: ['nonce', 'string'],
});

export const listener = type('envoy.config.listener.v3.Listener', {
	1: ['name', 'string'],
	19: ['api', type('ApiListener', { 1: ['manager', any] })],
});

export const connectionManager = type(
	'envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager',
	{
		3: ['rds', type('Rds', { 1: ['source', source], 2: ['name', 'string'] })],
		5: ['filters', type('HttpFilter', { 1: ['name', 'string'], 4: ['config', any] }), 'list'],
	},
);

export const router = type('envoy.extensions.filters.http.router.v3.Router', {});

const weightedCluster = type('WeightedCluster', {
	1: ['clusters', type('ClusterWeight', { 1: ['name', 'string'], 2: ['weight', uint32] }), 'list'],
	3: ['total', uint32],
});
const route = type('Route', {
	1: ['match', type('RouteMatch', { 1: ['prefix', 'string'] })],
	2: ['action', type('RouteAction', { 3: ['weighted', weightedCluster] })],
});
const virtualHost = type('VirtualHost', {
	1: ['name', 'string'],
	2: ['domains', 'string', 'list'],
	3: ['routes', route, 'list'],
});

export const routes = type('envoy.config.route.v3.RouteConfiguration', {
	1: ['name', 'string'],
	2: ['hosts', virtualHost, 'list'],
});

export const cluster = type('envoy.config.cluster.v3.Cluster', {
	1: ['name', 'string'],
	2: ['discovery', 'int32'],
	3: ['eds', type('EdsClusterConfig', { 1: ['source', source] })],
	24: ['socket', type('TransportSocket', { 1: ['name', 'string'], 3: ['config', any] })],
});

const provider = type('CertificateProviderPluginInstance', {
	1: ['name', 'string'],
	2: ['certificate', 'string'],
});
const validation = type('CertificateValidationContext', {
	9: ['names', type('StringMatcher', { 1: ['exact', 'string'] }), 'list'],
	13: ['authorities', provider],
});

export const upstreamTls = type('envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext', {
	1: [
		'common',
		type('CommonTlsContext', { 3: ['validation', validation], 14: ['identity', provider] }),
	],
});

const socketAddress = type('SocketAddress', { 2: ['host', 'string'], 3: ['port', 'int32'] });
const endpoint = type('Endpoint', {
	1: ['address', type('Address', { 1: ['socket', socketAddress] })],
});
const locality = type('LocalityLbEndpoints', {
	1: ['locality', type('Locality', { 3: ['subZone', 'string'] })],
	2: ['endpoints', type('LbEndpoint', { 1: ['endpoint', endpoint] }), 'list'],
	3: ['weight', uint32],
	5: ['priority', 'int32'],
});

export const assignment = type('envoy.config.endpoint.v3.ClusterLoadAssignment', {
	1: ['name', 'string'],
	2: ['localities', locality, 'list'],
});

/** A `google.protobuf.Any`. */
export interface Packed {
	readonly typeUrl: string;
	readonly value: Uint8Array;
}

export function typeUrlOf({ name }: MessageType): string {
	return `type.googleapis.com/${name}`;
}

export function pack(message: MessageType, value: object): Packed {
	return { typeUrl: typeUrlOf(message), value: encodeMessage(message, value) };
}
