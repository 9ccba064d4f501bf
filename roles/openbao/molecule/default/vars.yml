---
services:
  - {name: cards, image: cards, needs: {encryption: {}}}
