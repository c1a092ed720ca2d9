import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./registry.sim.ts'), { seeds: 20, jobs: 1 });
