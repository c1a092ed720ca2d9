// The part of `flotilla/internal` that only an app with an external service loads.

export { secretNamesOf } from './admin/secret-names.ts';
export type { CallContext } from './call/call-context.ts';
export { derivedKey } from './context/identity.ts';
export { servicePrincipal } from './context/tenant-ids.ts';
export type { EventType } from './contract/compile-events.ts';
export { withoutFields } from './contract/openapi.ts';
export { Components } from './contract/schema-components.ts';
export { enteringSchema } from './database/migrations/service-schema.ts';
export { cloudEventType, toCloudEvent } from './features/connectors/cloud-event.ts';
export { checkEvent, EventIntake, outboxMessages } from './features/connectors/event-intake.ts';
export { failedMessages } from './features/connectors/failed-messages.ts';
export { inboundMigration, outboxMigration } from './features/connectors/migration.ts';
export { durableEvent } from './features/connectors/outbound.ts';
export type { LogEvent } from './features/events/model/event.ts';
export { textsIn } from './features/events/model/personal-fields.ts';
export type { AnyImplementation } from './service/service.ts';
