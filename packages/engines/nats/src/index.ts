/**
 * NATS JetStream as the broker of connectors.
 *
 * @module
 */

export { type NatsOptions, nats } from './nats-broker.ts';
