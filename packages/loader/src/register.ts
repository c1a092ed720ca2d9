// For `node --import @flotilla/loader/register`.

import { installLoader } from './hooks.ts';

installLoader();
