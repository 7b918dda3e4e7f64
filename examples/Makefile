# Builds the example programs. `make examples` at the top builds them against this tree.
# To build against an installed Tollgate:
#   make -C examples TOLLGATE_CFLAGS="$(pkg-config --cflags tollgate)" \
#       TOLLGATE_LIBS="$(pkg-config --libs tollgate)"

OUT ?= ../target/examples-c
TOLLGATE_CFLAGS ?= -I../include
TOLLGATE_LIBS ?= ../target/c/release/libtollgate.a $(shell cat ../target/c/static-libs)
WARNINGS := -Wall -Wextra -pedantic $(if $(filter 1,$(WERROR)),-Werror)
CFLAGS ?= -O2
CXXFLAGS ?= -O2
# Links a program again when the library was rebuilt.
LIBRARY := $(filter %.a,$(TOLLGATE_LIBS))

C_PROGRAMS := $(addprefix $(OUT)/,login-c series sources restart sizing rates)

CXX_PROGRAMS := $(addprefix $(OUT)/,login series-cpp restart-cpp gateway load)

.PHONY: all
all: $(C_PROGRAMS) $(CXX_PROGRAMS)

$(OUT)/login-c: c/login.c
$(OUT)/series: c/series.c
$(OUT)/sources: c/sources.c
$(OUT)/restart: c/restart.c
$(OUT)/sizing: c/sizing.c
$(OUT)/rates: c/rates.c

$(C_PROGRAMS): $(LIBRARY)
	@mkdir -p $(OUT)
	$(CC) -std=c23 $(WARNINGS) $(CFLAGS) $(TOLLGATE_CFLAGS) -o $@ $(filter %.c,$^) $(TOLLGATE_LIBS)

$(OUT)/login: cpp/login.cpp
$(OUT)/series-cpp: cpp/series.cpp
$(OUT)/restart-cpp: cpp/restart.cpp
$(OUT)/gateway: cpp/gateway.cpp cpp/gateway_options.hpp cpp/worker.hpp cpp/socket.hpp
$(OUT)/load: cpp/load.cpp cpp/socket.hpp

$(CXX_PROGRAMS): $(LIBRARY) ../include/tollgate.hpp
	@mkdir -p $(OUT)
	$(CXX) -std=c++23 $(WARNINGS) $(CXXFLAGS) $(TOLLGATE_CFLAGS) -o $@ $(filter %.cpp,$^) $(TOLLGATE_LIBS) -lpthread
