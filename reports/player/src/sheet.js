// A canvas that is sharp on every screen, and remembers what is drawn where, for clicks.

const FONT = '"Helvetica Neue", Helvetica, Arial, "DejaVu Sans", sans-serif';

export class Sheet {
  constructor(canvas) {
    this.canvas = canvas;
    this.context = canvas.getContext('2d');
    this.shapes = [];
  }

  /** Clears it and fits it to its place; answers its size in CSS pixels. */
  begin() {
    const { clientWidth: width, clientHeight: height } = this.canvas;
    const scale = devicePixelRatio || 1;
    const [wide, high] = [Math.round(width * scale), Math.round(height * scale)];
    if (this.canvas.width !== wide || this.canvas.height !== high) [this.canvas.width, this.canvas.height] = [wide, high];
    this.context.setTransform(scale, 0, 0, scale, 0, 0);
    this.context.clearRect(0, 0, width, height);
    this.shapes = [];
    return { width, height };
  }

  text(text, x, y, { size = 14, fill, bold = false }) {
    const { context } = this;
    context.font = `${bold ? '600 ' : ''}${size}px ${FONT}`;
    context.textBaseline = 'middle';
    context.fillStyle = fill;
    context.fillText(text, x, y);
  }

  width(text, size) {
    this.context.font = `${size}px ${FONT}`;
    return this.context.measureText(text).width;
  }

  /** The text, or its beginning with an ellipsis where there is less room. */
  fit(text, size, room) {
    if (this.width(text, size) <= room) return text;
    // The number at the end of a name tells its instances apart.
    const tail = `…${/\d{0,3}$/.exec(text)[0]}`;
    let end = text.length - tail.length;
    while (end > 1 && this.width(text.slice(0, end) + tail, size) > room) end -= 1;
    return end > 1 ? text.slice(0, end) + tail : '';
  }

  line(x1, y1, x2, y2, stroke, width = 1, dash = []) {
    const { context } = this;
    context.beginPath();
    context.moveTo(x1, y1);
    context.lineTo(x2, y2);
    [context.strokeStyle, context.lineWidth, context.lineCap] = [stroke, width, 'round'];
    context.setLineDash(dash);
    context.stroke();
    context.setLineDash([]);
  }

  circle(x, y, radius, { fill = null, stroke = null, width = 1 }) {
    const { context } = this;
    context.beginPath();
    context.arc(x, y, radius, 0, 2 * Math.PI);
    if (fill) {
      context.fillStyle = fill;
      context.fill();
    }
    if (stroke) {
      [context.strokeStyle, context.lineWidth] = [stroke, width];
      context.stroke();
    }
  }

  cross(x, y, size, stroke, width = 3) {
    this.line(x - size, y - size, x + size, y + size, stroke, width);
    this.line(x - size, y + size, x + size, y - size, stroke, width);
  }

  /** Remembers that a thing is shown at a place. */
  place(thing, x, y, radius) {
    this.shapes.push({ thing, x, y, radius });
  }

  /** The thing nearest to a click, if one is near; what was drawn later comes first. */
  hit(event) {
    const box = this.canvas.getBoundingClientRect();
    const [x, y] = [event.clientX - box.left, event.clientY - box.top];
    let best = null;
    for (const shape of this.shapes) {
      const away = Math.hypot(shape.x - x, shape.y - y) - shape.radius;
      if (away <= 6 && (best === null || away <= best.away)) best = { away, thing: shape.thing };
    }
    return best?.thing ?? null;
  }
}
