export { visits } from './service.ts';
