import type { App } from 'flotilla';
import { contextApp } from '../../../../packages/conformance/src/context-app.ts';

const contexts: App = contextApp();
export default contexts;
