/**
 * Tenants on several database servers: `service(contract, { migrations, sharded: byTenant() }, …)`.
 *
 * @module
 */

export { type ByTenantOptions, byTenant } from './features/shards/by-tenant.ts';
export type { Sharding } from './service/sharding.ts';
