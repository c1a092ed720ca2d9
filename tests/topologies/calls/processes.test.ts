import { openProcesses } from './testing-processes.ts';
import { behaviourSuite } from './testing-suite.ts';

behaviourSuite('in a process each', (opened) => openProcesses(opened, { instances: 1 }));
