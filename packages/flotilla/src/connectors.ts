/**
 * Connectors: services that carry events to and from a message broker.
 *
 * @module
 */

export type { ExternalEvent, InboundConnectorOptions } from './features/connectors/definition.ts';
export { inboundConnector } from './features/connectors/inbound.ts';
export {
	type OutboundConnectorOptions,
	outboundConnector,
} from './features/connectors/outbound.ts';
