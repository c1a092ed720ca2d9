import type { App } from 'flotilla';
import { bank } from '../../../features/shards/testing-bank.ts';

const app: App = bank();

export default app;
