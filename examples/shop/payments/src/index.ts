export { PaymentsV1 } from './older-contracts.ts';
export { payments1 } from './older-versions.ts';
export { type PaymentState, whenCancelled, whenReserved } from './payment.ts';
export { type PaymentsOptions, payments } from './service.ts';
