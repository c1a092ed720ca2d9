import { library } from './services.ts';

export default library({ migration: 'alter table loans add column due_ms bigint' });
