/**
 * NATS JetStream as the broker of relays and feeds.
 *
 * @module
 */

export { type NatsOptions, nats } from './nats-broker.ts';
