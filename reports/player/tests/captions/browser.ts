// The parts of a browser that the views need for their captions.

Object.assign(globalThis, {
  document: { createElement: () => ({ getContext: () => null }) },
  matchMedia: () => ({ matches: true }),
});
