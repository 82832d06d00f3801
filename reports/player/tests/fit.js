// Measures whether a page fits its screen.

/** The screens on which every page must fit. */
export const SMALL_SCREENS = {
  phone: { viewport: { width: 390, height: 664 }, hasTouch: true, isMobile: true },
  laptop: { viewport: { width: 1280, height: 800 } },
};

/** What is wrong with a page or a frame as it is now: its width, texts below 11 px, and labels that cover each other. */
export const misfits = (frame) =>
  frame.evaluate(() => {
    const found = [];
    const { scrollWidth, clientWidth } = document.documentElement;
    if (scrollWidth > clientWidth) found.push(`scrolls sideways: ${scrollWidth} px`);
    const isShown = (element) => element.checkVisibility({ visibilityProperty: true, opacityProperty: true });
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
      const { parentElement: parent, data } = texts.currentNode;
      if (!data.trim() || !isShown(parent) || parent.closest('title, desc')) continue;
      const { a = 1, b = 0 } = parent.getScreenCTM?.() ?? {};
      const size = Number.parseFloat(getComputedStyle(parent).fontSize) * Math.hypot(a, b);
      if (size < 10.95) found.push(`${size.toFixed(1)} px: ${data}`);
    }
    for (const svg of document.querySelectorAll('svg')) {
      const labels = [...svg.querySelectorAll('text')].filter((text) => text.textContent.trim() && isShown(text));
      // A box also has the space above and below the letters.
      const boxes = labels.map((label) => {
        const { left, right, top, bottom, height } = label.getBoundingClientRect();
        return { left: left + 1, right: right - 1, top: top + height / 5, bottom: bottom - height / 5 };
      });
      const frame = svg.getBoundingClientRect();
      for (const [index, one] of boxes.entries()) {
        const text = labels[index].textContent;
        if (one.left < frame.left - 2 || one.right > frame.right + 2) found.push(`cut off: ${text}`);
        const covered = boxes.findIndex(
          (other, place) =>
            place > index &&
            one.left < other.right &&
            other.left < one.right &&
            one.top < other.bottom &&
            other.top < one.bottom,
        );
        if (covered >= 0) found.push(`“${text}” covers “${labels[covered].textContent}”`);
      }
    }
    return [...new Set(found)];
  });
