# SPDX-License-Identifier: LGPL-2.1-or-later
#
# Functions for paths that contain spaces or characters that are special to the shell. Make splits
# its lists at spaces, so targets and prerequisites must be relative paths.

empty :=
space := $(empty) $(empty)
hash := \#

# $(call quote,PATH): one word for the shell, which still expands a leading "~/"
quote = $(subst '~/,~/','$(subst ','\'',$1)')

# $(call dest,PATH): the quoted place at which PATH is installed
dest = $(call quote,$(DESTDIR)$1)

# $(call sed_text,TEXT): TEXT as the replacement in sed's s|...|...|
sed_text = $(subst |,\|,$(subst &,\&,$(subst \,\\,$1)))

# $(call is_special,PATH): not empty if make or the shell would misread the unquoted PATH
SPECIAL := ' " ` \ $$ & | ; < > ( ) * ? [ : % = , $(hash)
is_special = $(strip $(word 2,x$1x) $(foreach c,$(SPECIAL),$(findstring $c,$1)))

# $(call need_plain_path,WHO,PATH) stops make if PATH is special.
need_plain_path = $(if $(call is_special,$2),$(error $1 cannot use the path "$2": it contains a \
	space or one of $(SPECIAL). Use another directory. "make demo", "make userspace" and \
	"make install-userspace" work in this one))

# $(call need_git,TOP,TARGET) stops make if the tree at TOP is no checkout, as after a tarball.
need_git = $(if $(wildcard $1/.git),,$(error "make $2" needs a git checkout, and this tree has no \
	.git. Building, installing, "make demo" and "make deb" work without one))
