/**
 * RabbitMQ as the broker of connectors.
 *
 * @module
 */

export type { QueueOptions, RabbitmqOptions } from './options.ts';
export { rabbitmq } from './rabbitmq-broker.ts';
