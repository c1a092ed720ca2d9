/**
 * A service that sends signed webhooks to the endpoints of tenants, as Standard Webhooks specifies.
 *
 * @module
 */

export type { WebhookOptions } from './options.ts';
export type { NameResolver } from './sender.ts';
export { webhooks } from './service.ts';
