name: tools
description: Installs the compilers and interpreters that scripts/check-tools asks for, and that Ubuntu lacks.
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v3
      with:
        environment-name: tools
        create-args: gcc=16 gxx=16 clangxx=22 cmake=4.4 python=3.15 go=1.27 nodejs=26
    - run: echo "$MAMBA_ROOT_PREFIX/envs/tools/bin" >> "$GITHUB_PATH"
      shell: bash
